package chaos_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/describe"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

func TestMain(m *testing.M) {
	if status, isChild := chaos.ServeChild(chaos.Builtin()); isChild {
		os.Exit(status)
	}
	os.Exit(m.Run())
}

func TestGeneralMixIsValid(t *testing.T) {
	t.Parallel()
	r := chaos.Builtin()
	r.Systems[0].Capabilities = append(r.Systems[0].Capabilities, system.ResolvesNames) // so that every schedule suits it
	if _, err := r.Plan(t.Context(), chaos.Campaign{Lab: "sandbox", Faults: r.Mix, NextProgram: os.Args[0]}); err != nil {
		t.Error(err)
	}
}

// noRows is a server that no workload of rows can use.
type noRows struct{ cluster.Server }

func TestPlanNamesMistakes(t *testing.T) {
	t.Parallel()
	for want, test := range map[string]struct {
		change   func(*chaos.Registry)
		campaign chaos.Campaign
	}{
		`two faults have the name "bandwidth"`: {change: func(r *chaos.Registry) { r.Faults = append(r.Faults, r.Faults[0]) }},
		`two checkers have the name "host"`:    {change: func(r *chaos.Registry) { r.Checkers = append(r.Checkers, r.Checkers[0]) }},
		"the registry has no lab":              {change: func(r *chaos.Registry) { r.Labs = nil }},
		`no checker judges its family "sets"`: {change: func(r *chaos.Registry) {
			r.Workloads = append(r.Workloads, load.Kind{Name: "add", Family: "sets", New: r.Workloads[0].New})
		}},
		"inserts does not suit counter: the system stores no rows": {
			change: func(r *chaos.Registry) {
				r.Systems = append(r.Systems, system.Kind{Name: "counter", Open: func(system.Options) cluster.Server { return noRows{} }})
			},
			campaign: chaos.Campaign{System: "counter", Faults: []string{"kill"}},
		},
		"lose_disk does not suit etcd: an operator has to": {campaign: chaos.Campaign{System: "etcd", Faults: []string{"lose_disk"}}},
		"partition does not suit the lab sandbox: it cannot drop and delay packets": {
			change:   func(r *chaos.Registry) { r.Labs[0].Capabilities = []lab.Capability{lab.Signals} },
			campaign: chaos.Campaign{Lab: "sandbox", Faults: []string{"kill", "partition"}},
		},
		"--cycles: 0 must be from 1": {campaign: chaos.Campaign{Faults: []string{"kill"}, Explicit: []string{"cycles"}}},
	} {
		r := chaos.Builtin()
		if test.change != nil {
			test.change(&r)
		}
		if _, err := r.Plan(t.Context(), test.campaign); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	_, err := chaos.Run(t.Context(), chaos.Builtin(), chaos.Campaign{Faults: []string{"kil"}})
	if _, ok := errors.AsType[*fault.UnknownFaultError](err); !ok {
		t.Errorf("got %v, want an unknown fault", err)
	}
}

// exampleStore describes the store that this executable contains.
func exampleStore(t *testing.T) string {
	t.Helper()
	executable, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "store.yaml")
	text, err := describe.Example{
		Protocol: describe.HTTP, File: path, Name: "store", Port: 8080, HasHealth: true,
		Command: executable + " example-store {{.Address}} {{.Dir}} {{.Peers}}",
	}.Text()
	if err := errors.Join(err, os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestRunStopResumeAndReplay(t *testing.T) {
	t.Parallel()
	const cycles = 4
	r := chaos.Builtin()
	plan, err := r.Plan(t.Context(), chaos.Campaign{System: exampleStore(t), Faults: []string{"none"}, Cycles: cycles, Writes: 10, Out: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	stopping, stop := context.WithCancel(t.Context())
	defer stop()
	first, err := plan.Run(t.Context(), chaos.Options{Stop: stopping.Done(), Handle: func(e event.Event) error {
		if e.Type == event.CycleFinished && stopping.Err() == nil {
			if _, err := plan.Run(t.Context(), chaos.Options{}); err == nil || !strings.Contains(err.Error(), "is running one there") {
				t.Errorf("a second run in the folder: got %v, want the lock", err)
			}
			stop()
		}
		return nil
	}})
	if err != nil || first.StopReason == nil || first.Summary.Verdict != metrics.Inconclusive {
		t.Fatalf("the stopped campaign: %+v, %v", first, err)
	}
	stored, err := r.Open(first.Dir)
	if err != nil {
		t.Fatal(err)
	}
	resumed, err := stored.Run(t.Context(), chaos.Options{})
	if s := resumed.Summary; err != nil || s.Verdict != metrics.Pass || s.Faults[0].TotalCycles != cycles || s.Service.Name != "store" {
		t.Fatalf("the resumed campaign: %+v, %v", s, err)
	}
	replay, err := stored.Replay("", 2)
	if err != nil {
		t.Fatal(err)
	}
	replayed, err := replay.Run(t.Context(), chaos.Options{})
	if s := replayed.Summary; err != nil || s.Verdict != metrics.Pass || s.Planned != 1 || replay.Seed() != plan.Seed() {
		t.Errorf("the replay: %+v, %v", s, err)
	}
}
