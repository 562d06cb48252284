package crashpoints

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"chaosctl/cluster/system"
	"chaosctl/internal/files/filetree"
	"chaosctl/metrics"
	"chaosctl/runner/cycle"
	"chaosctl/runner/tools/crashpoints/calls"
	"chaosctl/runner/tools/crashpoints/crashnode"
)

// errRedundant says that a trial would repeat an earlier one.
var errRedundant = errors.New("the node exits at this error, as at an earlier point")

// liveChecker runs each trial on a new node, in an ordinary directory.
type liveChecker struct {
	task    Task
	service system.Kind
	runner  *cycle.Runner
	number  int // of the cycle
	options crashnode.Options

	skips        map[reaction]error
	failedStarts int // in a row
}

// reaction is the part of a trial that matters if its node exits at once, or never makes the call.
type reaction struct {
	calls.Occurrence
	kind               string
	isShort, cutsPower bool
}

// maxFailedStarts ends the trials of a node that needs the drive, or cannot have the filter.
const maxFailedStarts = 2

func (l *liveChecker) check(ctx context.Context, p Point) (crashnode.Crash, error) {
	t := *p.trial
	key := reaction{t.Occurrence, t.Kind, t.IsShort, t.CutsPower}
	if err := l.skips[key]; err != nil {
		return crashnode.Crash{}, err
	}
	if l.failedStarts >= maxFailedStarts {
		return crashnode.Crash{}, fmt.Errorf("%w: it does not start", crashnode.ErrNotReached)
	}
	crash, err := l.run(ctx, t)
	if errors.Is(err, crashnode.ErrNotReached) {
		l.skips[key] = err
	} else if crash.HasExited {
		l.skips[key] = errRedundant
	}
	if err == nil && crash.Verdict == metrics.Fail && !t.IsKill() {
		return l.blame(ctx, t, crash), nil
	}
	return crash, err
}

// blame runs a failed trial without its error, and returns that result if it fails in the same way. A store that never syncs loses writes
// at the power cut of the ending, and not by the error before it.
func (l *liveChecker) blame(ctx context.Context, t crashnode.Trial, failed crashnode.Crash) crashnode.Crash {
	t.IsControl = true
	t.IsShort = false
	control, err := l.run(ctx, t)
	if err == nil && control.Verdict == metrics.Fail && control.Findings[0].Checker == failed.Findings[0].Checker {
		return control
	}
	return failed
}

func (l *liveChecker) run(ctx context.Context, t crashnode.Trial) (_ crashnode.Crash, err error) {
	dir := nodeDir(l.runner, l.number)
	if err := errors.Join(filetree.Remove(filepath.Dir(dir)), os.MkdirAll(dir, 0o755)); err != nil {
		return crashnode.Crash{}, err
	}
	r := *l.runner
	r.Settings.Writes = t.Before + t.Within + t.After
	test, err := crashnode.Start(ctx, &r, l.number, nil, crashnode.Options{MaxGrace: l.options.MaxGrace, Trial: &t})
	defer func() {
		if closeErr := test.Close(ctx); closeErr != nil {
			err = closeErr
		}
	}()
	if ctx.Err() != nil {
		return crashnode.Crash{}, context.Cause(ctx)
	}
	if err != nil {
		l.failedStarts++
		return crashnode.Crash{}, fmt.Errorf("%w: %w", crashnode.ErrNotReached, err)
	}
	l.failedStarts = 0
	_, stopActions := (&recorder{task: l.task, test: test, service: l.service}).startActions(ctx)
	defer stopActions()
	return test.Try(ctx, t, stopActions)
}
