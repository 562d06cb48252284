package custom

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"chaosctl/internal/sys/filetree"
)

// setUser has a command run as node.user, who gets the folder of the node.
//
// Where that is impossible, because chaosctl is not root or the folders are closed to others, the command runs in a user namespace.
// There it has the ids of node.user, but the files and rights of the user who runs chaosctl.
func (d *Definition) setUser(cmd *exec.Cmd, v variables) error {
	node, path := d.node(v.Node)
	if node.User == "" || node.Image != "" { // a container has its own users
		return nil
	}
	if v.isRemote {
		cmd.Env, cmd.SysProcAttr = append([]string{"USER=" + node.User}, cmd.Env...), &syscall.SysProcAttr{Credential: &syscall.Credential{}}
		return nil
	}
	account, ids, err := findUser(node.User)
	if err != nil {
		return fmt.Errorf("%s.user: %w", path, err)
	}
	if int(ids.Uid) == os.Geteuid() {
		return nil
	}
	cmd.Env = append([]string{"USER=" + account, "LOGNAME=" + account}, cmd.Env...)
	if os.Geteuid() == 0 && d.isReachable(v) && filetree.GiveAway(v.Dir, ids) == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: ids}
		return nil
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: int(ids.Uid), HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: int(ids.Gid), HostID: os.Getegid(), Size: 1}},
	}
	return nil
}

// findUser looks up a name or a number. A number needs no account.
func findUser(name string) (account string, ids *syscall.Credential, err error) {
	found, err := user.Lookup(name)
	if number, notNumber := strconv.ParseUint(name, 10, 32); err != nil && notNumber == nil {
		if found, err = user.LookupId(name); err != nil {
			return name, &syscall.Credential{Uid: uint32(number), Gid: uint32(number)}, nil //nolint:nilerr // a number needs no account
		}
	}
	if err != nil {
		return "", nil, fmt.Errorf("this host has no user %q: install the package of the service, or use nobody", name)
	}
	uid, uidErr := strconv.ParseUint(found.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(found.Gid, 10, 32)
	ids = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	groups, _ := found.GroupIds() // the primary group may be enough
	for _, group := range groups {
		if id, err := strconv.ParseUint(group, 10, 32); err == nil {
			ids.Groups = append(ids.Groups, uint32(id))
		}
	}
	return found.Username, ids, errors.Join(uidErr, gidErr)
}

// isReachable reports whether every user can reach the folder of a node, the definition and its programs. All commands of a node get
// the same answer, because they share files.
func (d *Definition) isReachable(v variables) bool {
	node, _ := d.node(v.Node)
	folders, commands := []string{filepath.Dir(v.Dir), d.folder}, []string{node.Command}
	for _, s := range node.steps("") {
		commands = append(commands, s.Command)
	}
	for _, text := range commands {
		path := d.command(text, v).Path
		if target, err := filepath.EvalSymlinks(path); err == nil && !strings.HasPrefix(path, v.Dir) {
			folders = append(folders, filepath.Dir(path), filepath.Dir(target))
		}
	}
	return !slices.ContainsFunc(folders, func(dir string) bool { return !isOpenToAll(dir) })
}

// isOpenToAll reports whether every user can enter a folder.
func isOpenToAll(dir string) bool {
	for {
		if info, err := os.Stat(dir); err != nil || info.Mode()&0o001 == 0 {
			return false
		}
		if dir == filepath.Dir(dir) {
			return true
		}
		dir = filepath.Dir(dir)
	}
}
