package child

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"chaosctl/cluster"
	"chaosctl/internal/linux/userenv"
)

// Exit statuses of a child.
const (
	statusDone   = 0
	statusFailed = 3
)

// statusError is the result of a program that chooses its exit status, and has printed what it has to say.
type statusError interface {
	error
	ChildStatus() int
}

// Dispatch runs the program that the first argument after the executable names, and returns its exit status. It returns false if
// the arguments name none. Every process calls it first, so it also takes the passwords for hosts out of the environment.
func Dispatch(all []cluster.Program, args []string, stdin io.Reader, stdout, stderr io.Writer) (status int, isChild bool) {
	if err := userenv.Protect(); err != nil {
		fmt.Fprintln(stderr, "error: hide the passwords for SSH and sudo from commands:", err)
		return statusFailed, true
	}
	i := slices.IndexFunc(all, func(p cluster.Program) bool { return len(args) > 1 && p.Name == args[1] })
	if i < 0 {
		return 0, false
	}
	ctx, stop := stopContext()
	defer stop()
	if err := all[i].Main(ctx, args[2:], stdin, stdout); err != nil {
		if own, ok := errors.AsType[statusError](err); ok {
			return own.ChildStatus(), true
		}
		fmt.Fprintln(stderr, "error:", err)
		return statusFailed, true
	}
	return statusDone, true
}
