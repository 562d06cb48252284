package ssh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"

	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/wait"
)

// Session is a command that runs on a host, over a connection of its own.
type Session struct {
	User   string
	Stdin  io.WriteCloser
	Stdout io.Reader
	Wait   func() error // returns when the command and its stderr have ended
	Close  func()       // ends the connection at once; it can be called again
}

// Command is a line for the login shell of a host. It must write to stdout before it reads, which shows that the login is over.
type Command struct {
	Line   string
	Stderr io.Writer
}

// Start logs in and starts a command. The context only bounds the login. Errors have one line.
func Start(ctx context.Context, destination string, o Options, command Command) (*Session, error) {
	env, err := userenv.Load()
	if err != nil {
		return nil, err
	}
	if program, err := exec.LookPath("ssh"); err == nil && o.Dial == nil && fitsAskpass(env) {
		if shell := filepath.Base(env.Get("SHELL")); shell == "nologin" || shell == "false" {
			env = append(env, "SHELL=/bin/sh") // ssh runs proxies with it, also in the account of a service
		}
		client := &openSSH{program: program, options: o, env: env}
		if s, err := client.start(ctx, destination, command); !errors.Is(err, errNotOpenSSH) {
			return s, err
		}
	}
	return o.startBuiltin(ctx, destination, command)
}

// fitsAskpass reports whether ssh can read the secrets. It takes one line of limited length.
func fitsAskpass(env userenv.Environment) bool {
	const maxLength = 1022
	password, passphrase := env.Secret(PasswordVariable), env.Secret(passphraseVariable)
	return max(len(password), len(passphrase)) <= maxLength && !strings.ContainsAny(password+passphrase, "\r\n")
}

func (o Options) startBuiltin(ctx context.Context, destination string, command Command) (*Session, error) {
	client, err := o.dial(ctx, destination, nil, 0)
	if err != nil {
		return nil, err
	}
	s := &Session{User: client.User(), Close: func() { _ = client.Close() }}
	ctx, cancel := wait.ResponseTimeout(ctx, loginTimeout)
	defer cancel()
	keep := context.AfterFunc(ctx, s.Close)
	session, err := client.NewSession()
	if err == nil {
		s.Stdin, _ = session.StdinPipe() // both fail only after the start
		s.Stdout, _ = session.StdoutPipe()
		s.Wait, session.Stderr = session.Wait, command.Stderr
		err = session.Start(command.Line)
	}
	if !keep() {
		err = context.Cause(ctx)
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("run a command: %w", err)
	}
	return s, nil
}
