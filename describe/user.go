package describe

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"chaosctl/describe/internal/expand"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/runas"
)

// findUser looks up a name or a number. A number needs no account.
func findUser(name string) (account string, ids *syscall.Credential, err error) {
	found, ids, err := hostcmd.FindUser(name)
	if err != nil {
		return "", nil, fmt.Errorf("this host has no user %q: install the package of the service, or use nobody", name)
	}
	return found.Username, ids, nil
}

// setUser has a command run as node.user, who gets the folder of the node.
func (l *launcher) setUser(cmd *exec.Cmd, v expand.Variables) error {
	node, path := l.topology.node(v.Node)
	if node.User == "" || node.Image != "" { // a container has its own users
		return nil
	}
	if v.SharesHost() && node.hasSystemUser {
		return nil // see leaveRoot
	}
	if v.IsOnOtherHost() {
		cmd.Env = append([]string{"USER=" + node.User}, cmd.Env...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{}}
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
	cmd.SysProcAttr, err = runas.User(ids, l.foldersOf(v))
	if err != nil {
		return fmt.Errorf("%s.user: %w", path, err)
	}
	return nil
}

// leaveRoot has a program of PostgreSQL run as another user if this is root without a sandbox, as in a container. Other servers run as the
// user of chaosctl there.
func (s *session) leaveRoot(cmd *exec.Cmd, v expand.Variables) error {
	node, path := s.topology.node(v.Node)
	if !v.SharesHost() || node.system != postgresSystem || os.Geteuid() != 0 {
		return nil
	}
	if c := s.state.currentConfinement(); c != nil { // in a container, root cannot read the calls of another user
		c.Exempt(cmd)
	}
	_, ids, err := findUser(node.User)
	if err == nil {
		err = runas.WithoutNamespace(cmd, ids, s.launcher.foldersOf(v))
	}
	if err != nil {
		return fmt.Errorf("%s.system: PostgreSQL refuses to run as root, and %w: run chaosctl as an ordinary user", path, err)
	}
	return nil
}

// foldersOf returns the folders that the commands of a node use. They all get the same ones, because they share files.
func (l *launcher) foldersOf(v expand.Variables) runas.Folders {
	node, _ := l.topology.node(v.Node)
	folders := runas.Folders{Data: v.Dir, Optional: []string{l.folder}}
	commands := []string{node.Command}
	for _, s := range slices.Concat(node.Init, node.Setup, node.AfterStart) {
		commands = append(commands, s.Command)
	}
	for _, text := range commands {
		path := l.command(text, v).Path
		if target, err := filepath.EvalSymlinks(path); err == nil && path != "" && !strings.HasPrefix(path, v.Dir) {
			folders.Needed = append(folders.Needed, filepath.Dir(path), filepath.Dir(target))
		}
	}
	return folders
}
