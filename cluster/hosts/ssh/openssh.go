package ssh

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/wait"
)

const (
	loginTimeout = 30 * time.Second // for the commands of Match exec, and for the login beyond ConnectTimeout
	failedStatus = 255              // of ssh itself, as opposed to its command
	outputLines  = 1000
)

var errNotOpenSSH = errors.New("the program ssh is not OpenSSH")

// openSSH runs one command with the installed client.
type openSSH struct {
	program string
	options Options
	env     userenv.Environment
	files   memoryFiles
	hops    []*hop   // the jump hosts in their order, then the destination
	addEnv  []string // for the processes that log in
}

func (o *openSSH) start(ctx context.Context, destination string, command Command) (s *Session, err error) {
	defer func() {
		if err != nil {
			o.files.close()
		}
	}()
	last, err := o.resolve(ctx, destination, nil, 0)
	if err != nil {
		return nil, err
	}
	if err := o.offerSecrets(last); err != nil {
		return nil, fmt.Errorf("pass the password to ssh: %w", err)
	}
	// A service manager stops a job by a signal to all of its processes. The connection must last until the host has healed.
	cmd := exec.Command("/bin/sh", "-c", `trap '' INT TERM; exec "$0" "$@"`, o.program)
	cmd.Args = append(append(cmd.Args, last.args...), "--", last.alias, command.Line)
	stderr := cluster.NewTail(outputLines)
	cmd.Env, cmd.Stderr = append(o.env.WithoutSecrets(), o.addEnv...), io.MultiWriter(stderr, command.Stderr)
	group, in, out, err := startPiped(cmd)
	if err != nil {
		return nil, fmt.Errorf("start ssh: %w", err)
	}
	disconnect := func() {
		group.kill()
		_, _ = in.Close(), out.Close()
	}
	ctx, cancel := wait.ResponseTimeout(ctx, last.connectTimeout+loginTimeout)
	defer cancel()
	keep, stdout := context.AfterFunc(ctx, disconnect), bufio.NewReader(out)
	if _, readErr := stdout.Peek(1); readErr != nil && group.wait() != nil && cmd.ProcessState.ExitCode() == failedStatus {
		err = o.explain(stderr.Lines())
	}
	if !keep() {
		err = fmt.Errorf("cannot log in at %s: %w", last.address(), context.Cause(ctx))
	}
	if err != nil {
		disconnect()
		return nil, err
	}
	o.files.eraseSecrets()
	return &Session{User: last.user(), Stdin: in, Stdout: stdout, Wait: group.wait, Close: sync.OnceFunc(func() {
		disconnect()
		o.files.close()
	})}, nil
}

// startPiped does not use StdoutPipe, which drops unread output when the command ends.
func startPiped(cmd *exec.Cmd) (group *processGroup, in io.WriteCloser, out *os.File, err error) {
	out, far, err := os.Pipe()
	if err != nil {
		return nil, nil, nil, err
	}
	defer far.Close()
	cmd.Stdout = far
	if in, err = cmd.StdinPipe(); err == nil {
		group, err = startGroup(cmd)
	}
	if err != nil {
		_ = out.Close()
	}
	return group, in, out, err
}

// query runs ssh with arguments that open no connection.
func (o *openSSH) query(ctx context.Context, args ...string) (stdout, stderr []string, err error) {
	ctx, cancel := wait.ResponseTimeout(ctx, loginTimeout)
	defer cancel()
	cmd, out, log := exec.Command(o.program, args...), cluster.NewTail(outputLines), cluster.NewTail(outputLines)
	cmd.Env, cmd.Stdout, cmd.Stderr = o.env.WithoutSecrets(), out, log
	group, err := startGroup(cmd)
	if err != nil {
		return nil, nil, err
	}
	defer context.AfterFunc(ctx, group.kill)()
	err = group.wait()
	return out.Lines(), log.Lines(), cmp.Or(context.Cause(ctx), err)
}

// readSettings asks ssh which settings apply to a host.
func (o *openSSH) readSettings(ctx context.Context, h *hop) error {
	args := append(slices.Clone(h.args), "-G")
	if len(o.options.Keys) > 0 {
		args = append(args, "-oIdentityFile=none") // keys of the caller replace the default ones
	}
	lines, log, err := o.query(ctx, append(args, "--", h.alias)...)
	if _, hasFailed := errors.AsType[*exec.ExitError](err); hasFailed {
		if _, version, _ := o.query(ctx, "-V"); !strings.Contains(strings.Join(version, " "), "OpenSSH") {
			return cmp.Or(context.Cause(ctx), errNotOpenSSH)
		}
		err = errors.New(cmp.Or(oneLine(o.files.restoreNames(strings.Join(log, "\n"))), err.Error()))
	}
	if err != nil {
		return fmt.Errorf("ssh cannot evaluate its configuration: %w", err)
	}
	for _, line := range lines {
		keyword, value, _ := strings.Cut(line, " ")
		if keyword == "userknownhostsfile" { // the paths may have spaces, and have no quotes
			value = strings.NewReplacer(" /", "\n/", " ~", "\n~").Replace(value)
		}
		h.set(keyword, strings.Split(value, "\n")...)
	}
	return nil
}

// askpassScript answers the prompts of ssh. Its operands are an argument of our own ssh processes, and the paths of the passphrase
// and the password. A ProxyCommand inherits SSH_ASKPASS, but gets no answer: it may accept any host key.
const askpassScript = `#!/bin/sh
PATH=$PATH:/usr/bin:/bin
[ -z "$SSH_ASKPASS_PROMPT" ] && tr '\0' '\n' <"/proc/$PPID/cmdline" | grep -qxFe %s || exit 1
case $1 in
"Enter passphrase for "*) exec cat %s ;;
"Enter PIN for "* | *"(yes/no"*) exit 1 ;;
*) exec cat %s ;;
esac
`

func (o *openSSH) hasSecrets() bool {
	return o.env.Secret(PasswordVariable)+o.env.Secret(passphraseVariable) != ""
}

func (o *openSSH) offerSecrets(h *hop) error {
	if !o.hasSecrets() {
		return nil
	}
	passphrase, passphraseErr := o.files.add(passphraseVariable, o.env.Secret(passphraseVariable))
	password, passwordErr := o.files.add(PasswordVariable, o.env.Secret(PasswordVariable))
	script, err := o.files.add("SSH_ASKPASS", fmt.Sprintf(askpassScript, strictHostKeys, passphrase, password))
	if err := cmp.Or(passphraseErr, passwordErr, err); err != nil {
		return err
	}
	o.addEnv = append(o.addEnv, "SSH_ASKPASS="+script, "SSH_ASKPASS_REQUIRE=force")
	if h.get("sessiontype") == "" && o.env.Get("DISPLAY") == "" { // older than OpenSSH 8.7; before 8.4, SSH_ASKPASS needs a display
		o.addEnv = append(o.addEnv, "DISPLAY=none")
	}
	return os.Chmod(script, 0o700) //nolint:gosec // ssh runs it
}
