package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/shirou/gopsutil/v3/process"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/process/usage"
)

// Sample is the resource usage of a node, summed over its living processes.
type Sample struct {
	RSSBytes    uint64  // resident memory; memory that processes share counts once
	CPUSeconds  float64 // user and system time
	OpenFiles   int     // file descriptors
	AtFileLimit bool    // a process has used nine tenths of the file descriptors that it may have
	// PooledFiles counts those of OpenFiles that cannot pile up, such as the tables that each process of a database keeps open.
	PooledFiles int
}

// Sample measures the node's resource usage. It returns ErrNotRunning if the node does not run.
func (n *Node) Sample(ctx context.Context) (Sample, error) {
	s, err := n.Process().sample(ctx)
	if err != nil {
		return Sample{}, fmt.Errorf("sample %s: %w", n.config.Label(), err)
	}
	return s, nil
}

func (p *Process) sample(ctx context.Context) (Sample, error) {
	if !p.running() {
		return Sample{}, ErrNotRunning
	}
	members, err := p.members()
	if errors.Is(err, os.ErrProcessDone) {
		return Sample{}, ErrNotRunning
	}
	if err != nil {
		return Sample{}, err
	}
	defer closeAll(members)
	var sum Sample
	var measured []int
	p.firstSample.CompareAndSwap(0, time.Now().UnixNano())
	for _, m := range members {
		s, err := m.sample(ctx)
		if awaitEnd(0, m) {
			continue
		}
		if err != nil {
			return Sample{}, err
		}
		sum.CPUSeconds += s.CPUSeconds
		sum.OpenFiles += s.OpenFiles
		sum.AtFileLimit = sum.AtFileLimit || s.AtFileLimit
		measured = append(measured, m.pid)
	}
	if len(measured) == 0 {
		return Sample{}, ErrNotRunning
	}
	sum.RSSBytes = usage.Memory(measured)
	sum.PooledFiles = min(sum.OpenFiles, usage.PooledFiles(measured, time.Unix(0, p.firstSample.Load())))
	return sum, nil
}

func (m member) sample(ctx context.Context) (Sample, error) {
	p := process.Process{Pid: int32(m.pid)}
	times, err := p.TimesWithContext(ctx)
	if err != nil {
		return Sample{}, err
	}
	files, err := p.NumFDsWithContext(ctx)
	if err != nil {
		return Sample{}, err
	}
	var limit unix.Rlimit
	isKnown := unix.Prlimit(m.pid, unix.RLIMIT_NOFILE, nil, &limit) == nil
	return Sample{CPUSeconds: times.User + times.System, OpenFiles: int(files), AtFileLimit: isKnown && uint64(files) >= limit.Cur-limit.Cur/10}, nil
}
