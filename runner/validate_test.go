package runner_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/runner"
)

func TestValidateReturnsEveryError(t *testing.T) {
	if err := validate(campaign(t, nil)); err != nil {
		t.Fatalf("a valid campaign: %v", err)
	}
	for field, change := range map[string]func(*runner.Campaign){
		"cycles":         func(c *runner.Campaign) { c.Cycles = 0 },
		"first":          func(c *runner.Campaign) { c.First = 0 },
		"workload":       func(c *runner.Campaign) { c.Workload = "haystack" },
		"rate":           func(c *runner.Campaign) { c.Rate = -1 },
		"writes":         func(c *runner.Campaign) { c.Writes = 0 },
		"concurrency":    func(c *runner.Campaign) { c.Concurrency = -1 },
		"parallel":       func(c *runner.Campaign) { c.Parallel = 1000 },
		"quorum":         func(c *runner.Campaign) { c.Quorum = 4 },
		"nodes":          func(c *runner.Campaign) { c.Nodes = 33 },
		"quorum-timeout": func(c *runner.Campaign) { c.QuorumTimeout = 0 },
		"settle-timeout": func(c *runner.Campaign) { c.SettleTimeout = 2 * time.Hour },
		"threshold":      func(c *runner.Campaign) { c.Threshold = 1.01 },
		"id":             func(c *runner.Campaign) { c.ID = "../up" },
		"out":            func(c *runner.Campaign) { c.Dir = "runs/x" },
		"fault":          func(c *runner.Campaign) { c.Faults = nil },
	} {
		err := validate(campaign(t, change))
		var invalid *runner.FieldError
		if !errors.As(err, &invalid) || invalid.Field != field {
			t.Errorf("%s: got %v", field, err)
		}
	}
	err := validate(campaign(t, func(c *runner.Campaign) {
		c.Cycles, c.Faults = 0, []string{"pause(node=7)", "partition", "partition(for=500ms)"}
	}))
	var parameter *fault.ParameterError
	if !errors.As(err, &parameter) {
		t.Errorf("the error of the fault is not in %v", err)
	}
	for _, part := range []string{"--cycles", "twice"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q does not contain %q", err, part)
		}
	}
}

func TestFaultThatNeedsMoreNodesNamesTheFlag(t *testing.T) {
	for text, wantsHint := range map[string]bool{"pause(node=2)": true, "partition": true, "pause(node=7)": false} {
		err := validate(campaign(t, func(c *runner.Campaign) {
			c.Nodes = 1
			c.Quorum = 1
			c.Faults = []string{text}
		}))
		if _, ok := errors.AsType[*fault.ParameterError](err); !ok || strings.Contains(err.Error(), "--nodes 3") != wantsHint {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
