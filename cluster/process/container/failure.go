package container

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// serviceError is a failed start whose cause is the image, its settings or the files of the node. All others are failures of the host.
type serviceError struct{ error }

func (e serviceError) Unwrap() error { return e.error }

// classifyFileError returns a serviceError for the effects of disk faults, and for files of the node that obstruct a mount.
func classifyFileError(err error) error {
	causes := []unix.Errno{unix.ENOSPC, unix.EIO, unix.EROFS, unix.EUCLEAN, unix.EBADMSG, unix.ENOTDIR, unix.EISDIR, unix.EEXIST, unix.ELOOP}
	number, _ := errors.AsType[unix.Errno](err)
	if _, isCopy := errors.AsType[*exec.ExitError](err); isCopy || slices.Contains(causes, number) {
		return serviceError{err}
	}
	return err
}

func isHostFailure(err error) bool {
	_, isOfService := errors.AsType[serviceError](err)
	_, hasRun := errors.AsType[exitStatus](err)
	return !isOfService && !hasRun
}

// failureFile lies beside the state, which ends with each container.
func (t Task) failureFile() string { return t.state("") + ".failure" }

func (t Task) recordHostFailure(err error) {
	_ = cmp.Or(makeDirs(filepath.Dir(t.failureFile())), os.WriteFile(t.failureFile(), []byte(err.Error()), 0o600)) // the node's log has it, too
}

// TakeHostFailure returns an error if the host has failed to start a container on the disk of a node since the last call.
func TakeHostFailure(disk string) error {
	path := Task{Disk: disk}.failureFile()
	if text, err := os.ReadFile(path); err == nil {
		os.Remove(path)
		return errors.New(string(text))
	}
	return nil
}

// CheckHost starts the container of an empty image, in a new folder. On a suitable host, only its program is missing.
func CheckHost(dir string) error {
	const program = "no-such-program"
	t := Task{Mode: Once, Args: []string{program}, Image: filepath.Join(dir, "image"), Disk: filepath.Join(dir, "disk")}
	if err := cmp.Or(makeDirs(filepath.Join(t.Image, RootFolder)), writeJSON(filepath.Join(t.Image, ConfigFile), struct{}{})); err != nil {
		return err
	}
	if output, err := t.Command().CombinedOutput(); !strings.Contains(string(output), program) {
		return cmp.Or(TakeHostFailure(t.Disk), fmt.Errorf("%w: %s", err, output))
	}
	return nil
}
