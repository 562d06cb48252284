package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/stdlib/wait"
)

// cleanExit is the Status of an exit that is no failure.
const cleanExit = "exit status 0"

// supervisor starts a node, and starts it again as its policy says. Like Docker, it leaves a node down that was killed or stopped
// on request. It implements lifecycle.Supervisor.
type supervisor struct {
	node *Node

	mu       sync.Mutex // guards the fields below, and ready of the attempts
	policy   lifecycle.RestartPolicy
	attempts []*attempt
	stop     func() // ends follow; nil unless that runs
}

// attempt is one run of a node.
type attempt struct {
	launchedRun
	policy       lifecycle.RestartPolicy
	restarts     int           // since the last start on request, including this one
	backoff      time.Duration // before it
	began, ready time.Time
}

// isCovered reports whether the run has ended in a way that the policy covers.
func (a *attempt) isCovered() bool {
	exit, hasEnded := a.run.Exit()
	return hasEnded && !exit.Killed && !processOf(a.run).lacksContainer() && a.policy.Covers(exit.Status != cleanExit, a.restarts)
}

// isRepeated also respects a kill that came too late to cause the exit, because its fault may be changing the disk.
func (a *attempt) isRepeated() bool { return a.isCovered() && !processOf(a.run).gotSIGKILL() }

// start returns once the node is ready, and takes over a restart that is under way. With isPatient, it waits through the restarts
// that the policy allows. Otherwise it returns the first crash as an error, and those restarts happen in the background.
func (s *supervisor) start(ctx context.Context, isPatient bool) (err error) {
	wasFollowing := s.release()
	defer s.follow()
	a := s.newest()
	if wasFollowing && (a.restarts > 0 && s.node.Running() || a.isRepeated()) {
		isPatient = true
	} else if a, err = s.launch(ctx, &attempt{}); err != nil {
		return err
	}
	var earlier *ExitedError
	for {
		err := s.awaitReady(ctx, a, true)
		exited, hasExited := errors.AsType[*ExitedError](err)
		if late, ok := errors.AsType[*NotReadyError](err); ok && earlier != nil { // the time has run out in a crash loop
			late.Output = slices.Concat(earlier.Output, late.Output)
		}
		earlier = exited
		if !hasExited || !a.isRepeated() || errors.Is(err, errNeedsRoot) {
			return err
		}
		if !isPatient && (exited.Status != cleanExit || a.policy.Condition == lifecycle.UntilUp) {
			return err
		}
		next, launchErr := s.restart(ctx, a)
		if launchErr != nil {
			return err // it names the cause
		}
		a = next
	}
}

func (s *supervisor) launch(ctx context.Context, a *attempt) (*attempt, error) {
	return a, s.node.launch(ctx, func(launched launchedRun) {
		s.mu.Lock()
		defer s.mu.Unlock()
		a.launchedRun = launched
		a.policy = s.policy
		a.began = time.Now()
		s.attempts = append(s.attempts, a)
	})
}

// restart launches the successor of a run that has ended, after the backoff.
func (s *supervisor) restart(ctx context.Context, ended *attempt) (*attempt, error) {
	exit, _ := ended.run.Exit()
	next := &attempt{restarts: ended.restarts + 1, backoff: ended.policy.Backoff(ended.backoff, exit.At.Sub(ended.began))}
	if !wait.Sleep(ctx, next.backoff) {
		return nil, context.Cause(ctx)
	}
	return s.launch(ctx, next)
}

func (s *supervisor) awaitReady(ctx context.Context, a *attempt, kills bool) error {
	err := s.node.awaitReady(ctx, a.launchedRun, kills)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && a.ready.IsZero() {
		a.ready = time.Now()
	}
	return err
}

// follow applies the policy in the background, until release.
func (s *supervisor) follow() {
	a := s.newest()
	if a == nil || !a.policy.Lasts() || s.node.unit.Job != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	var following sync.WaitGroup
	following.Go(func() {
		for wait.For(ctx, a.run.Exited()) && ctx.Err() == nil && a.isRepeated() {
			next, err := s.restart(ctx, a)
			if errors.Is(err, ErrClosed) || errors.Is(err, ErrRunning) {
				return
			}
			if err == nil {
				a = next
				_ = s.awaitReady(ctx, a, false) // Restarts shows a failure
			}
		}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stop = func() {
		cancel()
		following.Wait()
	}
}

// release ends follow, and reports whether that was active. It kills nothing.
func (s *supervisor) release() bool {
	s.mu.Lock()
	stop := s.stop
	s.stop = nil
	s.mu.Unlock()
	if stop != nil {
		stop()
	}
	return stop != nil
}

// newest returns nil before the first start.
func (s *supervisor) newest() *attempt {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.attempts) == 0 {
		return nil
	}
	return s.attempts[len(s.attempts)-1]
}

func (s *supervisor) IsRestarting() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop == nil {
		return false
	}
	a := s.attempts[len(s.attempts)-1]
	if HasExited(a.run) {
		return a.isRepeated()
	}
	return a.restarts > 0 && a.ready.IsZero()
}

func (s *supervisor) Covers(run int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.attempts[run].isCovered()
}

func (s *supervisor) Restarts() (restarts []lifecycle.Restart) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.attempts {
		if a.restarts > 0 {
			restarts = append(restarts, lifecycle.Restart{Started: a.began, Ready: a.ready})
		}
	}
	return restarts
}

func (s *supervisor) Disable() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.policy = lifecycle.RestartPolicy{}
}
