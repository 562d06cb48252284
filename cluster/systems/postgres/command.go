// Package postgres runs the programs of an installed PostgreSQL.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/runas"
)

// Command returns a command for a program of PostgreSQL that owns a data directory. PostgreSQL refuses to run as root, so root
// runs it as the user postgres.
func Command(ctx context.Context, dir, program string, args ...string) (*exec.Cmd, error) {
	path, err := Find(program)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Dir = dir
	cmd.SysProcAttr = &syscall.SysProcAttr{}
	if os.Geteuid() != 0 {
		return cmd, nil
	}
	uid, gid, err := findOwner()
	if err != nil {
		return nil, err
	}
	ids := &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	if allowsUserNamespaces() { // in which root has another id, but can still reach its own folders
		cmd.SysProcAttr, err = runas.Imitation(ids, runas.Folders{Data: dir, Needed: []string{filepath.Dir(path)}})
		return cmd, err
	}
	groups, _ := os.Getgroups() // on other hosts, one of them lets a standby reach its primary
	for _, group := range groups {
		if group != 0 {
			ids.Groups = append(ids.Groups, uint32(group))
		}
	}
	cmd.SysProcAttr.Credential = ids
	return cmd, os.Chown(dir, uid, gid)
}

func allowsUserNamespaces() bool {
	limit, err := os.ReadFile("/proc/sys/user/max_user_namespaces")
	return err == nil && strings.TrimSpace(string(limit)) != "0"
}

// findOwner returns the ids of the user postgres, or of nobody if PostgreSQL was installed without creating that user.
func findOwner() (uid, gid int, err error) {
	owner, err := user.Lookup("postgres")
	if err != nil {
		owner, err = user.Lookup("nobody")
	}
	if err != nil {
		return 0, 0, err
	}
	uid, uidErr := strconv.Atoi(owner.Uid)
	gid, gidErr := strconv.Atoi(owner.Gid)
	return uid, gid, errors.Join(uidErr, gidErr)
}

// mapUser runs a command in a user namespace in which the current user has the given ids.
func mapUser(cmd *exec.Cmd, uid, gid int) {
	cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
	cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: uid, HostID: os.Geteuid(), Size: 1}}
	cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: gid, HostID: os.Getegid(), Size: 1}}
}

// Find returns the path of a program. It also looks where Debian installs the programs of the server.
func Find(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err == nil {
		return path, nil
	}
	if installed, globErr := filepath.Glob("/usr/lib/postgresql/*/bin/" + name); globErr == nil && len(installed) > 0 {
		return installed[len(installed)-1], nil
	}
	return "", err
}

// Run runs a program of PostgreSQL to its end.
func Run(ctx context.Context, dir, program string, args ...string) error {
	cmd, err := Command(ctx, dir, program, args...)
	if err != nil {
		return err
	}
	defer procs.Tie(cmd)()
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, output)
	}
	return nil
}

// Isolate has a server run in namespaces that end with it, and with them its child processes and System V shared memory.
func Isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWPID | syscall.CLONE_NEWIPC
	if uid := os.Geteuid(); uid != 0 {
		mapUser(cmd, uid, os.Getegid())
	}
}
