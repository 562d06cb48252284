package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/stdlib/each"
)

// Identity holds the properties that a node would otherwise inherit from the agent that starts it.
type Identity struct {
	UID           int            `json:"uid"`
	GID           int            `json:"gid"`
	Groups        []int          `json:"groups,omitempty"`
	Umask         int            `json:"umask"`
	ControlGroups []controlGroup `json:"control_groups,omitempty"`
}

func identityOf(pid int) (Identity, error) {
	const effective = 1
	status := readProc(pid, "status")
	users, groups, umask := statusNumbers(status, "Uid", 10), statusNumbers(status, "Gid", 10), statusNumbers(status, "Umask", 8)
	if len(users) <= effective || len(groups) <= effective {
		return Identity{}, fmt.Errorf("process %d has ended", pid)
	}
	umask = append(umask, 0o022) // it is hidden once the first thread has ended
	return Identity{users[effective], groups[effective], statusNumbers(status, "Groups", 10), umask[0], controlGroupsOf(pid)}, nil
}

const launcherProgram = "start-node"

// launch is the first argument of the launcher. The others are a path and its arguments.
type launch struct {
	Identity

	MayCreate bool // control groups that have ended with their last process
}

// Launcher returns the program that takes on an identity, and then turns into a command. No child of that can escape the control groups.
func Launcher() cluster.Program {
	return cluster.Program{Name: launcherProgram, Main: func(_ context.Context, args []string, _ io.Reader, _ io.Writer) error {
		var l launch
		if len(args) < 3 || json.Unmarshal([]byte(args[0]), &l) != nil {
			return errors.New("give an identity, a path and its arguments")
		}
		for _, g := range l.ControlGroups {
			if g.isFrozen() { // this process would hang in it, perhaps even after SIGKILL
				return fmt.Errorf("its control group %s is frozen", g.Path)
			}
			_ = g.join(l.MayCreate) // a node in another group is better than none; Rehearse refuses where that is fatal
		}
		if syscall.Umask(l.Umask); os.Geteuid() == 0 {
			groupsErr := errors.Join(syscall.Setgroups(l.Groups), syscall.Setgid(l.GID))
			if err := errors.Join(groupsErr, syscall.Setuid(l.UID)); err != nil && l.UID != 0 { // root of a user namespace may not set its groups
				return fmt.Errorf("become user %d: %w", l.UID, err)
			}
		}
		return fmt.Errorf("run %s as user %d: %w", args[1], os.Geteuid(), syscall.Exec(args[1], args[2:], os.Environ()))
	}}
}

// launching returns a starter whose commands get the recorded identity. One for another user keeps that. A container gets
// its identity from its engine.
func (s Service) launching(start Starter) Starter {
	if s.Record == nil || s.Container != "" {
		return start
	}
	return func(cmd *exec.Cmd) error {
		l := launch{s.Record.Identity, !s.Record.IsManaged}
		switch given := cmd.SysProcAttr.Credential; {
		case given == nil && l.UID != os.Geteuid():
			l.UID, l.GID, l.Groups = os.Geteuid(), os.Getegid(), nil
		case given != nil && l.UID != int(given.Uid):
			l.UID, l.GID, l.Groups = int(given.Uid), int(given.Gid), each.Map(given.Groups, func(g uint32) int { return int(g) })
		}
		if os.Geteuid() == 0 { // the launcher needs root for the control groups
			cmd.SysProcAttr.Credential = nil
		}
		text, err := json.Marshal(l)
		if err != nil {
			return err
		}
		self := cluster.Self(launcherProgram, append([]string{string(text), cmd.Path}, cmd.Args...)...)
		cmd.Path, cmd.Args, cmd.Env = self.Path, self.Args, append(cmd.Env, s.mark())
		return start(cmd)
	}
}

// choosesUser reports whether it is up to chaosctl that a command starts the node as its recorded user.
func (s Service) choosesUser(c hostcmd.Command) bool {
	return s.Record != nil && !s.Record.IsManaged && s.Record.UID != 0 && c.User == "" && os.Geteuid() == 0
}

// variants returns a start command for each user that may suit it, the likelier first. Root is right only if the command drops its rights.
func (s Service) variants(c hostcmd.Command) []hostcmd.Command {
	if !s.choosesUser(c) {
		return []hostcmd.Command{c}
	}
	const firstUnprivilegedPort, scriptDepth = 1024, 3
	asUser := c
	asUser.User = strconv.Itoa(s.Record.UID)
	switch {
	case needsRoot(strings.Join(c.Args, " "), c.Dir, scriptDepth):
		return []hostcmd.Command{c, asUser}
	case s.Record.OwnsFile && !slices.ContainsFunc(s.Ports, func(port int) bool { return port < firstUnprivilegedPort }):
		return []hostcmd.Command{asUser}
	}
	return []hostcmd.Command{asUser, c}
}

var (
	comment   = regexp.MustCompile(`(?m)(^|\s)#.*`)
	shellWord = regexp.MustCompile(`[\w./@-]+`)
	rootTool  = regexp.MustCompile(`(?m)(^|[\s;&|("']|bin/)(su|sudo|runuser|setpriv|gosu|su-exec|chpst|setuidgid|start-stop-daemon|chroot|nsenter|` +
		`systemctl|systemd-run|supervisorctl|rc-service|service \S+ (re)?start|sv|s6-svc|monit|docker|podman)(\s|$)`)
)

const maxScript = 64 << 10

// needsRoot reports whether a command, or a script that it names, runs a program that changes the user or talks to a service manager.
func needsRoot(text, dir string, depth int) bool {
	text = comment.ReplaceAllString(text, "")
	return rootTool.MatchString(text) || depth > 0 && slices.ContainsFunc(shellWord.FindAllString(text, -1), func(path string) bool {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxScript {
			return false
		}
		script, _ := os.ReadFile(path) // then it runs nothing
		return (bytes.HasPrefix(script, []byte("#!")) || strings.HasSuffix(path, ".sh")) && needsRoot(string(script), dir, depth-1)
	})
}

// Rehearse returns an error if a command could not start the node as it runs now. It runs a harmless one in the same way.
func (s Service) Rehearse(ctx context.Context, c hostcmd.Command, start Starter) (err error) {
	for _, variant := range s.variants(c) {
		var groups string
		variant.Args = []string{"sh", "-c", `case $1 in */*) test -x "$1" || { echo "user $(id -u) may not run $1" >&2; exit 1; }; esac; cat /proc/self/cgroup`, "sh", c.Args[0]}
		if groups, err = output(ctx, variant, s.launching(start)); err != nil {
			continue
		}
		job := serviceGroup.FindStringSubmatch(groups)
		if now := readProc(s.Record.Main.PID, "cgroup"); job != nil && !s.Record.IsManaged && now != "" && !strings.Contains(now, job[0]) {
			return fmt.Errorf("it could not return to its control group, and would end with %s", job[1])
		}
		return nil
	}
	return err
}
