// Package userenv keeps the environment with which the user logs in to hosts. Every command inherits the environment of its parent.
// So the passwords, and in a child process all of the user's variables, are behind a descriptor that no command inherits.
package userenv

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/memfile"
	"chaosctl/internal/input/textfile"
)

// The names of the variables with secrets.
//
//nolint:gosec // names of environment variables, not credentials
const (
	SSHPassword   = "CHAOSCTL_SSH_PASSWORD"
	SSHPassphrase = "CHAOSCTL_SSH_PASSPHRASE"
	SudoPassword  = "CHAOSCTL_SUDO_PASSWORD"
)

const (
	descriptorVariable = "CHAOSCTL_USER_ENV_FD"
	secretsLabel       = "chaosctl-login"       // the descriptor adds to the environment of the process
	wholeLabel         = "chaosctl-environment" // the descriptor replaces it
)

// Environment is a list of NAME=VALUE in which the last value of a name counts.
type Environment []string

// Lookup returns the value of a variable, and whether it is set.
func (e Environment) Lookup(name string) (string, bool) {
	for _, entry := range slices.Backward(e) {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

// Get returns the value of a variable.
func (e Environment) Get(name string) string {
	value, _ := e.Lookup(name)
	return value
}

// Secret returns the value of a variable without a line end.
func (e Environment) Secret(name string) string { return textfile.Secret(e.Get(name)) }

// WithoutSecrets returns the environment for a command. It is never nil, which would make a command inherit.
func (e Environment) WithoutSecrets() []string {
	return slices.DeleteFunc(append([]string{}, e...), isSecret)
}

func isSecret(entry string) bool {
	name, _, _ := strings.Cut(entry, "=")
	return name == SSHPassword || name == SSHPassphrase || name == SudoPassword
}

func descriptor() (fd int, ok bool) {
	fd, err := strconv.Atoi(os.Getenv(descriptorVariable))
	return fd, err == nil && (memfile.HasLabel(fd, secretsLabel) || memfile.HasLabel(fd, wholeLabel))
}

// Protect hides the secrets from the commands of this process. Call it before the first one starts.
func Protect() error {
	if fd, ok := descriptor(); ok {
		unix.CloseOnExec(fd)
		return nil
	}
	secrets := slices.DeleteFunc(os.Environ(), func(entry string) bool { return !isSecret(entry) })
	if len(secrets) == 0 {
		return os.Unsetenv(descriptorVariable) // it may be that of another process
	}
	file, err := memfile.New(secretsLabel, strings.Join(secrets, "\x00"))
	if err != nil {
		return err
	}
	defer file.Close()
	fd, err := unix.FcntlInt(file.Fd(), unix.F_DUPFD_CLOEXEC, 0) // the garbage collector would close a File
	if err != nil {
		return err
	}
	return errors.Join(os.Setenv(descriptorVariable, strconv.Itoa(fd)), os.Unsetenv(SSHPassword), os.Unsetenv(SSHPassphrase), os.Unsetenv(SudoPassword))
}

// Load returns the environment of the user, with the secrets.
func Load() (Environment, error) {
	fd, ok := descriptor()
	if !ok {
		return os.Environ(), nil
	}
	text, err := os.ReadFile(fmt.Sprint("/proc/self/fd/", fd))
	if err != nil {
		return nil, fmt.Errorf("read the environment of the user: %w", err)
	}
	e := strings.FieldsFunc(string(text), func(r rune) bool { return r == 0 })
	if memfile.HasLabel(fd, secretsLabel) {
		e = append(e, os.Environ()...)
	}
	return e, nil
}

// Start starts a child process in which Load returns the same as here. The child must call Protect.
func Start(cmd *exec.Cmd) error {
	e, err := Load()
	if err != nil {
		return err
	}
	file, err := e.Attach(cmd)
	if err != nil {
		return err
	}
	defer file.Close()
	return cmd.Start()
}

// Attach makes Load return the environment in a child process, which must call Protect. Close the file after its start.
func (e Environment) Attach(cmd *exec.Cmd) (*os.File, error) {
	file, err := memfile.New(wholeLabel, strings.Join(e, "\x00"))
	if err != nil {
		return nil, fmt.Errorf("pass on the environment of the user: %w", err)
	}
	cmd.ExtraFiles = append(cmd.ExtraFiles, file)
	cmd.Env = append(cmd.Env, fmt.Sprint(descriptorVariable, "=", unix.Stderr+len(cmd.ExtraFiles)))
	return file, nil
}
