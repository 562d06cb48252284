package faults_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/runner/schedule"
)

func TestParseSchedule(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]struct {
		name, printed string
		rounds        int
	}{
		"drop_random_acks": {"drop_random_acks", "drop_acks(node=peer,direction=in,for=500ms)", 1},
		"pause and partition(for=2s)": {
			"pause+partition", "pause(node=peer,for=500ms) and partition(nodes=primary,direction=both,for=2s)", 1,
		},
		"pause then  pause(node=0) then\tat once partition": {
			"pause+pause+partition",
			"pause(node=peer,for=500ms) then pause(node=0,for=500ms) then at once partition(nodes=primary,direction=both,for=500ms)", 3,
		},
		"pause with(nodes=5, writes=2000,workload=mixed,watch=3s)": {
			"pause", "pause(node=peer,for=500ms) with(nodes=5,writes=2000,workload=mixed,watch=3s)", 1,
		},
	} {
		s, err := schedule.Parse(faults.Builtin(), text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if s.Name != want.name || s.String() != want.printed || len(s.Rounds) != want.rounds {
			t.Errorf("%s: got %q, %q, %d rounds", text, s.Name, s, len(s.Rounds))
		}
		again, err := schedule.Parse(faults.Builtin(), s.String())
		if err != nil || again.String() != s.String() {
			t.Errorf("%v was parsed as %v, %v", s, again, err)
		}
	}
}

func TestScheduleSummary(t *testing.T) {
	t.Parallel()
	s, err := schedule.Parse(faults.Builtin(), "partition(for=2s) then kill_primary_mid_write and partition")
	if err != nil {
		t.Fatal(err)
	}
	if c := s.Coverage(); !c.MidWrite || !c.Contained || !c.Overlap {
		t.Errorf("coverage: %+v", c)
	}
	if got := s.LongestFault(); got != 2*time.Second {
		t.Errorf("the longest fault lasts %v", got)
	}
	if err := s.CheckNodes(1); err == nil {
		t.Error("a partition of one node was accepted")
	}
}

func TestParseScheduleRejects(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"pause(node=primary) and kill_primary_mid_write": "cannot be active at the same time",
		"pause then":                           "the name of a fault",
		"then pause":                           "",
		"pause with(writes=0)":                 "settings of a schedule: writes=0 is out of range",
		"pause with(speed=1)":                  "does not exist",
		"pause with(writes=5) then pause":      "must come last",
		"pause then partitoin and pausse":      "did you mean",
		"pause(for=1s) kill_primary_mid_write": `expected the end`,
	} {
		if _, err := schedule.Parse(faults.Builtin(), text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}
