// Package hostcmd runs a program on a host, as some user and with a clean environment.
package hostcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/linux/procs"
)

// Command is a program to run on a host.
type Command struct {
	Args   []string `json:"args"`             // the first is the program: a path, or a name in the PATH
	Env    []string `json:"env,omitempty"`    // is added to PATH and HOME; a PATH comes before that of the host
	Dir    string   `json:"dir,omitempty"`    // by default /
	User   string   `json:"user,omitempty"`   // a name or a number; by default that of the agent
	Groups []uint32 `json:"groups,omitempty"` // besides those of the user
	Stdin  []byte   `json:"stdin,omitempty"`
	// Detach lets processes that the command leaves outlive the agent, as a service must. Its output arrives when it has ended.
	Detach bool `json:"detach,omitempty"`
	// Secrets are redacted in the output of a detached command.
	Secrets []string `json:"secrets,omitempty"`
}

// WithSecrets returns the command with the secrets that it contains. Its host learns no others.
func (c Command) WithSecrets(all secret.Values) Command {
	c.Secrets = all.UsedIn(slices.Concat(c.Args, c.Env))
	return c
}

// outputGrace bounds the wait for the output of a command that has ended but left a child.
const outputGrace = 100 * time.Millisecond

// Cmd returns the command for this host. Mistakes are in its Err.
func (c Command) Cmd() *exec.Cmd {
	if len(c.Args) == 0 {
		return &exec.Cmd{Err: errors.New("the command is blank")}
	}
	path := os.Getenv("PATH")
	cmd := &exec.Cmd{Args: c.Args, Dir: cmp.Or(c.Dir, "/"), SysProcAttr: &syscall.SysProcAttr{}, WaitDelay: outputGrace}
	cmd.Env = []string{"HOME=" + os.Getenv("HOME")}
	if c.Stdin != nil {
		cmd.Stdin = strings.NewReader(string(c.Stdin))
	}
	if c.User != "" {
		account, ids, err := FindUser(c.User)
		if err != nil {
			return &exec.Cmd{Err: err}
		}
		cmd.Env = append(cmd.Env, "HOME="+account.HomeDir, "USER="+account.Username, "LOGNAME="+account.Username)
		if int(ids.Uid) != os.Geteuid() {
			cmd.SysProcAttr.Credential = ids
		}
	}
	if len(c.Groups) > 0 {
		ids := cmp.Or(cmd.SysProcAttr.Credential, &syscall.Credential{Uid: uint32(os.Geteuid()), Gid: uint32(os.Getegid())})
		ids.Groups, cmd.SysProcAttr.Credential = append(ids.Groups, c.Groups...), ids
	}
	for _, variable := range c.Env {
		if own, ok := strings.CutPrefix(variable, "PATH="); ok {
			path = own + ":" + path
		}
	}
	cmd.Env = append(append(cmd.Env, c.Env...), "PATH="+path)
	switch cmd.Path, cmd.Err = LookPath(c.Args[0], path); {
	case filepath.IsAbs(cmd.Path):
		cmd.Err = textfile.CheckScript(cmd.Path)
	case cmd.Err == nil:
		cmd.Err = textfile.CheckScript(filepath.Join(cmd.Dir, cmd.Path))
	}
	return cmd
}

// LookPath searches a program in the absolute folders of a PATH, unless its name has a slash.
func LookPath(name, path string) (string, error) {
	if strings.Contains(name, "/") {
		return name, nil
	}
	for _, dir := range filepath.SplitList(path) {
		if found, err := exec.LookPath(filepath.Join(dir, name)); err == nil && filepath.IsAbs(dir) {
			return found, nil
		}
	}
	return "", fmt.Errorf("the program %s is not installed", name)
}

// FindUser looks up a name or a number. A number needs no account.
func FindUser(name string) (*user.User, *syscall.Credential, error) {
	account, err := user.Lookup(name)
	if _, notNumber := strconv.ParseUint(name, 10, 32); err != nil && notNumber == nil {
		if account, err = user.LookupId(name); err != nil {
			account, err = &user.User{Uid: name, Gid: name, Username: name, HomeDir: "/"}, nil
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("there is no user %q: install the package of the service, or use nobody", name)
	}
	number := func(text string) uint32 {
		n, _ := strconv.ParseUint(text, 10, 32)
		return uint32(n)
	}
	ids := &syscall.Credential{Uid: number(account.Uid), Gid: number(account.Gid)}
	groups, _ := account.GroupIds() // the primary group may be enough
	for _, group := range groups {
		ids.Groups = append(ids.Groups, number(group))
	}
	return account, ids, nil
}

// Status is the end of a command.
type Status struct {
	Code int    // -1 after a signal
	Text string // such as "exit status 1"
}

// maxDetachedOutput is the number of bytes that Run passes on from each output of a detached command.
const maxDetachedOutput = 1 << 20

// Run starts the command in a session of its own, and waits for its end. The end of ctx kills it with its children.
func (c Command) Run(ctx context.Context, start func(*exec.Cmd) error, stdout, stderr io.Writer) (Status, error) {
	cmd := c.Cmd()
	if cmd.Err != nil {
		return Status{}, cmd.Err
	}
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setsid = stdout, stderr, true
	for _, out := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		if !c.Detach {
			break
		}
		file, err := os.CreateTemp("", "chaosctl-output") // a pipe would break when the agent ends
		if err != nil {
			return Status{}, err
		}
		_ = os.Remove(file.Name())
		defer func(to io.Writer) { //nolint:gocritic // after the command has ended
			output, _ := io.ReadAll(io.NewSectionReader(file, 0, maxDetachedOutput))
			_, _ = io.Copy(to, io.LimitReader(strings.NewReader(secret.NewRedactor(c.Secrets...).Text(string(output))), maxDetachedOutput))
			_ = file.Close()
		}(*out)
		*out = file
	}
	if err := start(cmd); err != nil {
		return Status{}, err
	}
	pid, killed := cmd.Process.Pid, make(chan struct{})
	spare := context.AfterFunc(ctx, func() {
		defer close(killed)
		procs.KillTrees(pid)
		_ = syscall.Kill(-pid, syscall.SIGKILL) // the orphans in its group
	})
	defer func() {
		if !spare() { // a caller that exits now would leave children stopped
			<-killed
		}
	}()
	if err := cmd.Wait(); cmd.ProcessState == nil {
		return Status{}, err
	}
	return Status{cmd.ProcessState.ExitCode(), cmd.ProcessState.String()}, nil
}
