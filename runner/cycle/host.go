package cycle

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/internal/network/portguard"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/event"
)

// watchLab interrupts the stages when the lab loses a host.
func watchLab(stages context.Context, l lab.Lab, rec *recorder) {
	remote, ok := l.(lab.Remote)
	if !ok {
		return
	}
	wait.AfterFunc(stages, remote.Lost(), func() {
		rec.interrupt(lossReason(remote.Err()))
	})
}

// lossReason returns the reason to stop after the loss of a lab.
func lossReason(err error) *event.StopReason {
	if _, isConflict := errors.AsType[*portguard.ConflictError](err); isConflict {
		return &event.StopReason{Code: event.PortConflict, Message: err.Error()}
	}
	return &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
}

// checkLab records the loss of a host. The agent on that host heals its faults by itself.
func checkLab(l lab.Lab, rec *recorder) {
	if remote, ok := l.(lab.Remote); ok && remote.Err() != nil {
		rec.hostLost(remote.Err())
	}
}

// checkTakenPort records a conflict if the last output of a node that has exited says that its port was taken. The guard of the lab
// cannot see that: the node never got the port, and a fixed one above 32767 looks like a random one. A node that has survived the
// message in its earlier output has exited for another reason.
func checkTakenPort(node string, earlier, output []string, rec *recorder) {
	if slices.ContainsFunc(earlier, saysPortIsTaken) {
		return
	}
	const lastLines = 50 // a stack trace may follow the message
	for _, line := range output[max(0, len(output)-lastLines):] {
		if saysPortIsTaken(line) {
			rec.hostLost(&portguard.ConflictError{Reason: fmt.Sprintf("%s has exited with %.200q. Another program or node on this host may "+
				"have its port: let it listen on {{.Host}} or {{.Port}} only and with SO_REUSEADDR, or use a sandbox", node, strings.TrimSpace(line))})
			return
		}
	}
}

func saysPortIsTaken(line string) bool {
	return strings.Contains(line, "EADDRINUSE") || strings.Contains(strings.ToLower(line), "address already in use")
}

// minFreeBytes is the free space below which a disk counts as full: a server can no longer write a
// checkpoint.
const minFreeBytes = 1 << 20

// checkDisk records a full disk. Findings of such a cycle say nothing about the system.
func checkDisk(dir string, rec *recorder) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return
	}
	noInodes := stat.Files > 0 && stat.Ffree == 0
	if noInodes || stat.Bavail*uint64(stat.Bsize) < minFreeBytes {
		rec.hostFailed("the disk under %s is full", dir)
	}
}

// isDiskFull tries a write, which also notices a quota. A log proves nothing: faults, peers and inotify cause the same message.
func isDiskFull(dir string) bool {
	file, err := os.CreateTemp(dir, "free-space")
	if err == nil {
		_, err = file.Write(make([]byte, minFreeBytes))
		err = errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

// isRemoteDiskFull is isDiskFull for a node that the lab has started on another host.
func isRemoteDiskFull(n lab.Node) bool {
	if _, isRemote := n.(lab.Mirror); !isRemote {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout/3)
	defer cancel()
	var output strings.Builder
	script := fmt.Sprintf("export LC_ALL=C; head -c %d /dev/zero >.free-space; rm -f .free-space", minFreeBytes)
	write := &exec.Cmd{Path: "/bin/sh", Args: []string{"sh", "-c", script}, Dir: n.Config().Dir, Stdout: io.Discard, Stderr: &output}
	return n.Run(ctx, write) == nil && system.LogPatterns{}.Classify(output.String()).IsDiskFull
}
