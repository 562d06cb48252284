package cli

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

func TestExitStatus(t *testing.T) {
	t.Parallel()
	_, unknown := schedule.Parse(catalog.Builtin().Faults, "no_such_fault")
	_, parameter := schedule.Parse(catalog.Builtin().Faults, "pause(for=never,speed=3)")
	refused := &fault.UnsupportedError{Fault: "pause", Reason: "x"}
	invalidField := &runner.FieldError{Field: "cycles", Problem: "0"}
	for name, test := range map[string]struct {
		err  error
		want int
	}{
		"nothing":             {nil, ExitPass},
		"unknown fault":       {unknown, exitUsage},
		"bad parameters":      {parameter, exitUsage},
		"an invalid field":    {invalidField, exitUsage},
		"a refused fault":     {refused, exitRefused},
		"no binary":           {&runner.BinaryError{Path: "x", Reason: "y"}, exitRefused},
		"refused and invalid": {errors.Join(refused, invalidField), exitUsage},
		"wrapped":             {fmt.Errorf("outer: %w", invalidField), exitUsage},
		"anything else":       {errors.New("disk full"), exitInconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := failures(test.err)
			if got := exitStatus(all); got != test.want {
				t.Errorf("exit status %d, want %d", got, test.want)
			}
		})
	}
}

func TestOutcome(t *testing.T) {
	t.Parallel()
	stopped := func(code event.StopCode) *event.StopReason { return &event.StopReason{Code: code, Message: "why"} }
	for _, test := range []struct {
		verdict metrics.Verdict
		stopped *event.StopReason
		signal  os.Signal
		want    int
	}{
		{metrics.Pass, nil, nil, ExitPass},
		{metrics.Fail, nil, nil, exitFail},
		{metrics.Inconclusive, nil, nil, exitInconclusive},
		{metrics.Error, nil, nil, exitInconclusive},
		{metrics.Fail, stopped(event.FailedFast), nil, exitFail},
		{metrics.Pass, stopped(event.EnoughEvidence), nil, ExitPass},
		{metrics.Fail, stopped(event.EnoughEvidence), nil, exitFail},
		{metrics.Inconclusive, stopped(event.EnoughEvidence), syscall.SIGINT, exitInconclusive},
		{metrics.Inconclusive, stopped(event.WriteRefused), nil, exitInconclusive},
		{metrics.Inconclusive, stopped(event.NotReady), nil, exitInconclusive},
		{metrics.Fail, stopped(event.NotReady), nil, exitFail},
		{metrics.Inconclusive, stopped(event.HarnessFailed), nil, exitInconclusive},
		{metrics.Fail, stopped(event.HealUnproven), nil, exitUnhealed},
		{metrics.Pass, stopped(event.HealUnproven), syscall.SIGINT, exitUnhealed},
		{metrics.Inconclusive, stopped(event.Interrupted), syscall.SIGINT, 130},
		{metrics.Fail, stopped(event.Interrupted), syscall.SIGTERM, 143},
		{metrics.Pass, nil, syscall.SIGINT, ExitPass}, // it arrived after the last cycle
	} {
		result := runner.Result{Summary: metrics.Summary{Verdict: test.verdict}, StopReason: test.stopped}
		if got := exitStatus(failures(outcome(result, test.signal))); got != test.want {
			t.Errorf("verdict %v, stopped %+v, signal %v: exit status %d, want %d",
				test.verdict, test.stopped, test.signal, got, test.want)
		}
	}
}
