package hostprobe

import (
	"cmp"
	"context"
	"errors"
	"syscall"
	"time"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/linux/vdso"
)

func changeClock(ctx context.Context, dir string) error {
	s, err := startSubject(dir)
	if err != nil {
		return err
	}
	defer s.kill()
	skew := vdso.Skew{Offset: time.Hour, Start: time.Now()}
	for err = vdso.ErrBusy; errors.Is(err, vdso.ErrBusy) && ctx.Err() == nil; {
		err = s.whileStopped(ctx, func() error { return vdso.Apply([]int{s.pid()}, skew) })
	}
	if err != nil {
		return err
	}
	r, err := s.ask()
	if err != nil {
		return err
	}
	if time.Until(r.Time) < skew.Offset/2 {
		return errors.New("the process still reads the clock of the host")
	}
	_, err = vdso.WasCalled(s.pid()) // the fault needs it for its evidence
	return err
}

// traceCalls holds the subject at its sync. If the subject responds instead, the tracer has missed the call.
func traceCalls(ctx context.Context, dir string) error {
	s, err := startSubject(dir)
	if err != nil {
		return err
	}
	defer s.kill()
	session, err := tracer.Start(tracer.Task{
		Processes: tracer.Identify([]int{s.pid()}),
		Query:     filecall.Query{Dir: dir, Files: filecall.Files{Pattern: filecall.AnyFile}, Calls: []string{filecall.Sync}},
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	for e := range session.Until(ctx) {
		switch {
		case e.Refusal != "":
			cancel(errors.New(e.Refusal))
		case e.Hit != nil:
			return session.Close()
		case e.Armed:
			go func() { // ends with the subject
				_, err := s.ask()
				cancel(cmp.Or(err, errors.New("the tracer did not see an fsync")))
			}()
		}
	}
	return cmp.Or(session.Close(), context.Cause(ctx), errors.New("the traced process has ended"))
}

func filterCalls(_ context.Context, dir string) error {
	filter := diskcalls.New(dir, diskcalls.Normal)
	defer filter.Close()
	filter.Require(func() diskcalls.Drive { return nil }, filecall.Sync)
	s, err := startSubject(dir, filter.Wrap)
	if err != nil {
		return err
	}
	defer s.kill()
	rule := filter.Apply(diskcalls.Rule{Calls: []string{filecall.Sync}, First: 1, Errno: syscall.EIO})
	defer rule.Remove()
	r, err := s.ask()
	if err == nil && !r.SyncFailed {
		return errors.New("an fsync has passed the filter")
	}
	return err
}

func cgroupProbe(c cgroup.Controller) probe {
	return probe{
		use:      func(ctx context.Context, dir string) error { return limitSubject(ctx, dir, c) },
		remedy:   cgroup.Remedy(),
		janitors: []string{cgroup.SweepProgram},
	}
}

// limitSubject sets a limit that the subject does not reach. An OOM kill would count against the nodes of other campaigns.
func limitSubject(ctx context.Context, dir string, c cgroup.Controller) (err error) {
	const (
		quota     = cgroup.CPUPeriod / 10
		bytes     = 1 << 30
		processes = 1000
	)
	parent, err := cgroup.Parent(cgroup.Self, c)
	if err != nil {
		return err
	}
	group, err := parent.Create(cgroup.NameOfNode(dir))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, group.Remove(ctx)) }()
	s, err := startSubject(dir)
	if err != nil {
		return err
	}
	defer s.kill()
	switch c {
	case cgroup.CPU:
		err = group.LimitCPU(quota)
	case cgroup.Memory:
		_, err = group.LimitMemory(bytes)
	case cgroup.PIDs:
		err = group.LimitPIDs(processes)
	}
	if err != nil {
		return err
	}
	return group.Add(s.pid())
}
