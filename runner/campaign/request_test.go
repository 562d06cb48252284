package campaign_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/cycle"
)

type request = campaign.Request

func kill() []string { return []string{"kill"} }

func wantError(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("error %v, want one with %q", err, words)
	}
}

func TestSettingsComeFromTheUserThenTheSystemThenTheDefaults(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		request  request
		defaults system.Defaults
		size     system.Campaign
		want     func(*cycle.Settings)
	}{
		"nothing":                  {want: func(*cycle.Settings) {}},
		"the quorum is a majority": {request: request{Nodes: 6}, want: func(s *cycle.Settings) { s.Nodes, s.Quorum = 6, 4 }},
		"the system": {
			defaults: system.Defaults{Copies: 1, Workload: "mixed", ReadyTimeout: time.Minute, NeedsPeers: true},
			size:     system.Campaign{Nodes: 5, Writes: 40, Concurrency: 2, Rate: 10},
			want: func(s *cycle.Settings) {
				s.Quorum, s.Workload, s.ReadyTimeout, s.NeedsPeers = 1, "mixed", time.Minute, true
				s.Nodes, s.Writes, s.Concurrency, s.Rate = 5, 40, 2, 10
			},
		},
		"the user over the system": {
			request:  request{Quorum: 3, Writes: 7, Guarantees: []string{"converges"}},
			defaults: system.Defaults{Copies: 1, Guarantees: history.Guarantees{Durable: true}}, size: system.Campaign{Writes: 40},
			want: func(s *cycle.Settings) { s.Quorum, s.Writes, s.Guarantees.Convergent = 3, 7, true },
		},
		"an explicit zero over the system": {
			request:  request{Explicit: []string{"max-recovery", "rate"}},
			defaults: system.Defaults{MaxRecovery: time.Minute}, size: system.Campaign{Rate: 10},
			want: func(s *cycle.Settings) { s.MaxRecovery = 0 },
		},
		"settling outlasts the recovery": {
			request: request{MaxRecovery: time.Minute}, want: func(s *cycle.Settings) { s.MaxRecovery, s.SettleTimeout = time.Minute, time.Minute },
		},
		"unless the user limits it": {request: request{SettleTimeout: time.Second}, want: func(s *cycle.Settings) { s.SettleTimeout = time.Second }},
	} {
		r, q := registry(), test.request
		r.Systems[0].Defaults, r.Systems[0].Campaign, q.Faults, q.Seed = test.defaults, test.size, kill(), "0x2a"
		want := cycle.Settings{
			Nodes: 3, Quorum: 2, Writes: 100, Concurrency: 8, ProbeRate: 20, Threshold: 0.995, Seed: 42, Workload: catalog.DefaultWorkload,
			QuorumTimeout: 200 * time.Millisecond, SettleTimeout: 10 * time.Second, MaxRecovery: 5 * time.Second,
		}
		test.want(&want)
		if diff := cmp.Diff(want, plan(t, r, q).Settings); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestLength(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		request          request
		system           system.Campaign
		limit            time.Duration
		cycles, parallel int
	}{
		"a fault":                {request: request{Faults: kill()}, cycles: 50, parallel: 1},
		"the mix":                {limit: 10 * time.Minute, cycles: runner.MaxCycles, parallel: runtime.NumCPU()},
		"cycles of the mix":      {request: request{Cycles: 7, Parallel: 3}, limit: runner.MaxFor, cycles: 7, parallel: 3},
		"the system":             {system: system.Campaign{Faults: kill(), Cycles: 4, Parallel: 2}, cycles: 4, parallel: 2},
		"a time over the system": {request{For: time.Hour}, system.Campaign{Faults: kill(), Cycles: 4}, time.Hour, runner.MaxCycles, 1},
	} {
		r := registry()
		r.Systems[0].Campaign = test.system
		if p := plan(t, r, test.request); p.For != test.limit || p.Cycles != test.cycles || p.Parallel != test.parallel {
			t.Errorf("%s: %d cycles within %v, %d at a time; want %d, %v and %d", name, p.Cycles, p.For, p.Parallel, test.cycles, test.limit, test.parallel)
		}
	}
}

func TestFaultsThatTheLabLacksAreLeftOut(t *testing.T) {
	t.Parallel()
	for _, faults := range [][]string{nil, {campaign.AllFaults}} {
		p := plan(t, registry(), request{Faults: faults})
		if all := strings.Join(p.Faults, " "); !strings.Contains(all, "partition") || strings.Contains(all, "drop_acks") || p.LeftOut == nil {
			t.Errorf("%q selects %q, and leaves out: %v", faults, p.Faults, p.LeftOut)
		}
	}
}

func TestUpgradeBringsItsLoad(t *testing.T) {
	t.Parallel()
	for want, q := range map[string]request{"600 deletes": {}, "50 deletes": {Writes: 50}, "600 mixed": {Workload: "mixed"}} {
		q.Faults, q.NextProgram = []string{"upgrade"}, "next"
		p := plan(t, registry(), q)
		if s := p.With(p.Schedules[0].Options); fmt.Sprint(s.Writes, " ", s.Workload) != want {
			t.Errorf("%d %s, want %s", s.Writes, s.Workload, want)
		}
	}
}

func TestMistakesNameTheirFlag(t *testing.T) {
	t.Parallel()
	for words, q := range map[string]request{
		"did you mean fake?":            {System: "fkae"},
		"--seed":                        {Seed: "xyz"},
		`--guarantees: "fast"`:          {Guarantees: []string{"durable", "fast"}},
		"--isolation":                   {Isolation: "total"},
		"--probe-rate":                  {Explicit: []string{"probe-rate"}},
		"--reuse: 0":                    {Explicit: []string{"reuse"}},
		"--lease: 0s":                   {Explicit: []string{"lease"}},
		"--ssh-key":                     {SSHKeys: []string{t.TempDir() + "/missing"}},
		"quorum: 4":                     {Quorum: 4},
		"--workers: -1":                 {Workers: -1},
		"--worker-timeout":              {WorkerTimeout: time.Millisecond},
		"need --engine":                 {EngineCA: "ca.pem"},
		"need a sandbox for each cycle": {Workers: 2},
	} {
		q.Faults = kill()
		_, err := campaign.New(t.Context(), registry(), q)
		wantError(t, err, words)
	}
}

func TestEachGuaranteeHasItsOwnWord(t *testing.T) {
	t.Parallel()
	for _, name := range guarantee.Words() {
		want := []string{name}
		if name == "synced" || name == "failover" { // they set no field
			want = nil
		}
		c, _, err := request{Guarantees: []string{name}}.Resolve(registry())
		if got := guarantee.Of(c.Guarantees); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s selects %v, %v", name, got, err)
		}
	}
}

func TestArgumentsLeaveOutDefaults(t *testing.T) {
	t.Parallel()
	p := plan(t, registry(), request{Faults: kill(), Seed: "1", Nodes: 5, Quorum: 3, Writes: 100, Rate: 9, Guarantees: []string{"none"}, FailFast: true})
	const want = "--system fake --fault kill --nodes 5 --rate 9 --guarantees none --seed 0000000000000001 --cycles 50 --fail-fast"
	if args, ok := campaign.Arguments(t.Context(), registry(), p.Campaign); !ok || strings.Join(args, " ") != want {
		t.Errorf("got %q, %v; want %s", args, ok, want)
	}
}
