package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/wait"
)

// The defaults of Docker for a health check.
const (
	defaultHealthTimeout  = 30 * time.Second
	defaultHealthInterval = 30 * time.Second
	defaultStartInterval  = 5 * time.Second
	defaultRetries        = 3
)

const (
	// healthFile has the health check of a running container, whose image an upgrade may have replaced.
	healthFile = "health.json"
	// firstPause follows the first failure of an awaited check. It doubles up to the interval, which would count as the time that a
	// node needs to start.
	firstPause = 100 * time.Millisecond
	// statePoll is the time between two looks at the last result. They run no check.
	statePoll = 10 * time.Millisecond
)

// Patience returns how long Docker waits at least until it calls a container unhealthy.
func (h Health) Patience() time.Duration {
	return h.StartPeriod + time.Duration(cmp.Or(h.Retries, defaultRetries))*cmp.Or(h.Interval, defaultHealthInterval)
}

// HealthMonitor runs the health check of the container on a disk, one at a time. It is safe for concurrent use.
type HealthMonitor struct {
	task Task
	run  cluster.RunFunc
	turn chan struct{} // a lock of state that respects contexts

	state healthState
}

// healthState belongs to one run of a container.
type healthState struct {
	Health
	pid            int
	began, checked time.Time
	result         error
	hasPassed      bool
	isMissing      bool          // the image lacks the program of the check
	pause          time.Duration // after the last check, if the next one is awaited
}

var errUnchecked = errors.New("its health check has not run yet")

// NewHealthMonitor returns a monitor that runs the commands of checks with a function.
func NewHealthMonitor(disk string, run cluster.RunFunc) *HealthMonitor {
	return &HealthMonitor{task: Task{Mode: Probe, Disk: disk}, run: run, turn: make(chan struct{}, 1)}
}

// Watch runs the check at its intervals, as Docker does, until ctx ends.
func (m *HealthMonitor) Watch(ctx context.Context) {
	for {
		s := m.update(ctx, healthState.interval)
		if len(s.Test) == 0 || !wait.Sleep(ctx, s.interval()-time.Since(s.checked)) {
			return
		}
	}
}

// Await waits until the container runs, and has passed its last check or has none.
func (m *HealthMonitor) Await(ctx context.Context) error {
	return cluster.Await(ctx, statePoll, func(ctx context.Context) error { return m.update(ctx, healthState.awaitedInterval).result })
}

// AwaitRunning waits until the container runs.
func (m *HealthMonitor) AwaitRunning(ctx context.Context) error {
	return cluster.Await(ctx, statePoll, func(context.Context) error {
		if _, isRunning := m.task.runningPID(); !isRunning {
			return errNotRunning
		}
		return nil
	})
}

// AwaitVerdict reports whether the container becomes healthy. It gives up when Docker would, or if the check cannot run.
func (m *HealthMonitor) AwaitVerdict(ctx context.Context) bool {
	for {
		s := m.update(ctx, healthState.awaitedInterval)
		isUnhealthy := s.pid != 0 && s.checked.Sub(s.began) >= s.Patience()
		if s.result == nil || isUnhealthy || s.isMissing || !wait.Sleep(ctx, statePoll) {
			return s.result == nil
		}
	}
}

// AwaitPass waits until a check has passed. Unless it hurries, it causes no check before its time.
func (m *HealthMonitor) AwaitPass(ctx context.Context, hurries bool) error {
	interval := healthState.interval
	if hurries {
		interval = healthState.awaitedInterval
	}
	for !m.update(ctx, interval).hasPassed {
		if !wait.Sleep(ctx, statePoll) {
			return context.Cause(ctx)
		}
	}
	return nil
}

func (s healthState) interval() time.Duration {
	if !s.hasPassed && s.checked.Sub(s.began) < s.StartPeriod {
		return cmp.Or(s.StartInterval, min(s.Interval, defaultStartInterval))
	}
	return s.Interval
}

func (s healthState) awaitedInterval() time.Duration {
	if s.result == nil {
		return s.interval()
	}
	return min(s.pause, s.interval())
}

// update runs the check if it is due, and returns the state.
func (m *HealthMonitor) update(ctx context.Context, interval func(healthState) time.Duration) healthState {
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return healthState{result: context.Cause(ctx)}
	}
	pid, isRunning := m.task.runningPID()
	if !isRunning {
		return healthState{result: errNotRunning}
	}
	if pid != m.state.pid {
		next := healthState{pid: pid, began: time.Now(), checked: time.Now()}
		if err := readJSON(m.task.state(healthFile), &next.Health); err != nil {
			return healthState{result: err}
		}
		if len(next.Test) > 0 {
			next.result = errUnchecked
		}
		m.state = next
	}
	if len(m.state.Test) > 0 && time.Since(m.state.checked) >= interval(m.state) {
		m.check(ctx)
	}
	return m.state
}

func (m *HealthMonitor) check(ctx context.Context) {
	s := &m.state
	defer func() { s.checked = time.Now() }()
	if states, _ := procs.ThreadStates(s.pid); slices.Contains(states, 'T') { // Docker does not check a paused container
		return
	}
	limited, cancel := context.WithTimeoutCause(ctx, s.Timeout, fmt.Errorf("no result within %v", s.Timeout))
	defer cancel()
	probe := m.task
	probe.Args = s.Test
	cmd := probe.Command()
	err := m.run(limited, cmd)
	switch {
	case ctx.Err() != nil:
	case err == nil:
		s.result = nil
		s.hasPassed = true
		s.pause = 0
	default:
		s.result = fmt.Errorf("the health check of the image: %w", err)
		s.isMissing = lacksProgram(cmd, err)
		s.pause = min(max(2*s.pause, firstPause), defaultStartInterval)
	}
}

// lacksProgram also reads the output, because many checks end in "|| exit 1".
func lacksProgram(cmd *exec.Cmd, err error) bool {
	const notFound = 127
	return cmd.ProcessState.ExitCode() == notFound || regexp.MustCompile(`: (command )?not found| in the image`).MatchString(err.Error())
}
