package cli

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
)

func testEnv(stderr *strings.Builder) Env {
	return Env{Stderr: stderr, Now: time.Now, Getenv: func(string) string { return "" }}
}

func campaignWith(cycles int) runner.Campaign {
	return runner.Campaign{ID: "c", Settings: cycle.Settings{Seed: 0x5f}, Course: runner.Course{Faults: make([]string, 1), First: 1, Cycles: cycles}}
}

func TestProgressWithoutTerminal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var stderr strings.Builder
		p := testEnv(&stderr).newProgress(campaignWith(2), false, false)
		p.start()
		n, bound, ms := 97, 0.9876, 12.6
		p.handle(event.Event{Type: event.StageStarted, Fault: "pause", Cycle: 2, Stage: "load", Acked: 5})
		p.handle(event.Event{Type: event.StageStarted, Shard: 1, Fault: "pause", Cycle: 1, Stage: "final_read", Acked: 80})
		p.handle(event.Event{Type: event.CycleFinished, Shard: 1, Record: &metrics.Record{
			Cycle: 1, Fault: "pause", OK: 97, Acked: 80, Probes: &metrics.WriteCount{Writes: 9, OK: 7}, QuorumNotMet: 3, CountNode1: &n, CountNode2: &n,
			ConvergenceBound: &bound, ConvergeMS: map[string]*float64{"node0": &ms}, Verdict: metrics.Fail,
			Flags: []string{"lost_acked"}, Counts: []*int{nil, new(104), new(104)},
		}})
		time.Sleep(heartbeat + heartbeat/5) // in synctest's clock
		p.close()
		want := `2000-01-01T00:00:00Z campaign=c seed=000000000000005f faults=1 cycles=2
2000-01-01T00:00:00Z cycle=1/2 fault=pause ok=97 quorum_not_met=3 fail=0 counts=-,97,97 bound=0.988 converge_ms=13 result=fail flags=lost_acked probes=7 checked=87
2000-01-01T00:00:30Z alive=true cycles=1/2 cycle=2 fault=pause stage=load acked=5 stage_for=30s
`
		if diff := cmp.Diff(want, stderr.String()); diff != "" {
			t.Errorf("progress (-want +got):\n%s", diff)
		}
	})
}

func TestQuietProgressPrintsNothing(t *testing.T) {
	t.Parallel()
	var stderr strings.Builder
	env := testEnv(&stderr)
	env.StderrTTY = true
	p := env.newProgress(campaignWith(1), true, true)
	p.start()
	p.handle(event.Event{Type: event.CycleFinished, Record: &metrics.Record{Cycle: 1, Verdict: metrics.Fail}})
	p.println("anything")
	p.close()
	if stderr.String() != "" {
		t.Errorf("printed %q", stderr.String())
	}
}

func TestProgressOnATerminal(t *testing.T) {
	t.Parallel()
	var stderr strings.Builder
	env := testEnv(&stderr)
	env.StderrTTY = true
	p := env.newProgress(campaignWith(2), false, false)
	p.start()
	p.handle(event.Event{Type: event.CycleFinished, Record: &metrics.Record{Cycle: 1, Fault: "pause", Verdict: metrics.Pass}})
	for number := 2; number <= 3; number++ {
		p.handle(event.Event{Type: event.CycleFinished, Record: &metrics.Record{
			Cycle: number, Fault: "pause", Verdict: metrics.Fail,
			Findings: []metrics.Finding{{Checker: metrics.AckedLostCheck, Title: "Acknowledged writes are lost", Verdict: metrics.Fail, Gating: true}},
		}})
	}
	p.close()
	if got := stderr.String(); !strings.Contains(got, "\r") || strings.Count(got, "Acknowledged writes are lost") != 1 {
		t.Errorf("printed %q, want a redrawn bar and one line for the problem", got)
	}
}

func TestFirstSignalStopsAndSecondCancels(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var stderr strings.Builder
		signals := make(chan os.Signal, 2)
		env := testEnv(&stderr)
		env.Signals = signals
		p := env.newProgress(campaignWith(1), false, false)
		p.start()
		ctx, i := env.handleSignals(t.Context(), p)
		signals <- syscall.SIGTERM
		synctest.Wait()
		select {
		case <-i.stop:
		default:
			t.Error("the first signal did not stop the campaign")
		}
		if ctx.Err() != nil {
			t.Error("the first signal ended the context")
		}
		signals <- syscall.SIGTERM // GNU timeout signals the process and then its group
		signals <- syscall.SIGINT
		synctest.Wait()
		if ctx.Err() != nil {
			t.Error("signals that arrived with the first one ended the context")
		}
		time.Sleep(repeatWindow)
		signals <- syscall.SIGINT
		synctest.Wait()
		if ctx.Err() == nil {
			t.Error("the second signal did not end the context")
		}
		if got := i.close(); got != syscall.SIGTERM {
			t.Errorf("got signal %v, want the first", got)
		}
		p.close()
		if !strings.Contains(stderr.String(), "Stopping: healing") {
			t.Errorf("printed %q", stderr.String())
		}
	})
}

func TestProgressCountsTheCyclesOfAResumedCampaign(t *testing.T) {
	t.Parallel()
	var stderr strings.Builder
	p := testEnv(&stderr).newProgress(campaignWith(3), true, false)
	p.start()
	defer p.close()
	p.countResumed(metrics.Record{Cycle: 1, Acked: 5})
	p.countResumed(metrics.Record{Cycle: 2, Acked: 7})
	if p.cycles != 2 || p.acked != 12 {
		t.Errorf("%d cycles and %d acknowledged writes, want 2 and 12", p.cycles, p.acked)
	}
}

func TestControlCharactersDoNotReachTheTerminal(t *testing.T) {
	const foreign = "a\x1b[2J\u009b\x7fb"
	var out strings.Builder
	(&progress{now: time.Now, out: &out}).println(foreign)
	if err := printJSON(&out, foreign); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), `a\u001b[2J\u009b\u007fb`); got != 2 {
		t.Errorf("got %q, want the text escaped twice", out.String())
	}
}

func TestProgressOfATimedCampaign(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var stderr strings.Builder
		c := campaignWith(runner.MaxCycles)
		c.For = 5 * time.Minute
		p := testEnv(&stderr).newProgress(c, false, false)
		p.start()
		p.handle(event.Event{Type: event.CycleFinished, Record: &metrics.Record{CountNode2: new(5), Counts: []*int{nil, nil, new(7), new(8)}}})
		p.handle(event.Event{Type: event.LoadProgressed, Fault: "pause", Cycle: 2, Stage: "load", Acked: 5})
		time.Sleep(heartbeat + heartbeat/5) // in synctest's clock
		p.close()
		for _, want := range []string{" counts=-,-,5 ", " all_rows=-,-,7,8\n", "cycles=1 elapsed=30s for=5m0s cycle=2 fault=pause stage=load acked=5"} {
			if !strings.Contains(stderr.String(), want) {
				t.Errorf("printed %q, want %q", stderr.String(), want)
			}
		}
	})
}
