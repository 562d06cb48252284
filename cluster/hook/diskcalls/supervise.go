package diskcalls

import (
	"errors"
	"fmt"
	"os/exec"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
)

// Supervise starts a command, and asks a function about each of its calls that opens, changes or syncs a file anywhere. Others adds to
// those. Unlike a Filter, it has no directory and no rules. The calls fail after stop, and after the end of this process.
func Supervise(cmd *exec.Cmd, others []seccomp.Match, decide func(seccomp.Call) seccomp.Decision) (stop func(), err error) {
	options := seccomp.Options{Matches: append(effectMatches(false), others...), ReportsForeign: true}
	for _, c := range filecall.SystemCalls(filecall.Changes()...) {
		options.Matches = append(options.Matches, seccomp.Match{Number: uint32(c.Number)})
	}
	for _, number := range filecall.OtherAccesses() {
		options.Matches = append(options.Matches, seccomp.Match{Number: uint32(number)})
	}
	for _, request := range filecall.ChangingRequests() {
		options.Matches = append(options.Matches, seccomp.Match{Number: unix.SYS_IOCTL, Argument: 1, Equals: request})
	}
	ours, theirs, err := seccomp.Sockets()
	if err != nil {
		return nil, fmt.Errorf("create a socket for system calls: %w", err)
	}
	defer func() { _ = ours.Close() }() // nothing is written
	wrap(cmd, theirs, options)
	err = cmd.Start()
	theirs.Close()
	if err != nil {
		return nil, err
	}
	_, listener, err := seccomp.Accept(ours)
	if listener == nil {
		_ = cmd.Process.Kill() // it must not run without the filter
		return nil, fmt.Errorf("filter system calls with seccomp: %w", errors.Join(err, cmd.Wait()))
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = listener.Serve(decide) }) // the command fails if this does
	return func() {
		listener.Stop()
		serving.Wait()
	}, nil
}
