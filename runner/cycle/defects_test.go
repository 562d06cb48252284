package cycle_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/test/support/fakelab"
)

// listAs changes the rows that nodes list.
func (f *fixture) listAs(change func(node int, rows []cluster.Row) []cluster.Row) {
	f.store.OnList = func(_ context.Context, n *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
		return change(n.Config().Index, rows), nil
	}
}

func (f *fixture) answerWrites(result cluster.WriteResult) {
	f.store.OnWrite = func(context.Context, *fakelab.Node, cluster.Write) *cluster.WriteResult { return &result }
}

func TestBrokenStoresFail(t *testing.T) {
	for name, test := range map[string]struct {
		fault, checker string
		plant          func(*fixture)
	}{
		"acknowledges without a quorum": {"partition", "false_ack", func(f *fixture) { f.store.AcksWithoutQuorum = true }},
		"never catches up":              {"partition", "convergence", func(f *fixture) { f.store.NeverCatchesUp = true }},
		"starts empty": {"kill_primary_mid_write", "crash_durability", func(f *fixture) {
			f.lab.OnStart = func(_ context.Context, n *fakelab.Node) error { n.LoseRows(); return nil }
		}},
		"exits by itself": {"pause(node=1)", "unexpected_exit", func(f *fixture) {
			f.on(event.FaultHealed, func(event.Event) { f.lab.Node(2).Exit(cluster.Exit{Status: "exit status 1"}) })
		}},
		"logs a panic": {"pause", "crash_log", func(f *fixture) {
			f.on(event.FaultHealed, func(event.Event) { f.lab.Node(2).Print("panic: planted") })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, test.fault, func(t *testing.T, f *fixture) {
				test.plant(f)
				f.run().want(metrics.Fail, test.checker)
				if logs, _ := filepath.Glob(filepath.Join(f.LogDir(1), "node?.log")); len(logs) != 3 {
					t.Errorf("logs %q, want one per node", logs)
				}
			})
		})
	}
}

func TestWrongRowsFailWithAnyFault(t *testing.T) {
	for name, change := range map[string]func(int, []cluster.Row) []cluster.Row{
		"unreplicated": func(node int, rows []cluster.Row) []cluster.Row {
			return slices.DeleteFunc(rows, func(r cluster.Row) bool { return node > 0 && strings.HasSuffix(r.Key, "3") })
		},
		"truncated": func(node int, rows []cluster.Row) []cluster.Row {
			for i := 2; node == 1 && i < len(rows); i += 3 {
				rows[i].Value = rows[i].Value[1:]
			}
			return rows
		},
	} {
		for _, text := range []string{"kill_primary_mid_write", "partition", "pause"} {
			t.Run(name+"/"+text, func(t *testing.T) {
				simulate(t, text, func(t *testing.T, f *fixture) {
					f.listAs(change)
					o := f.run()
					o.want(metrics.Fail)
					if !slices.ContainsFunc(o.Record.Findings, func(f metrics.Finding) bool { return f.Gating && f.Verdict == metrics.Fail && len(f.Keys) > 0 }) {
						t.Errorf("no finding names a write: %+v", o.Record.Findings)
					}
				})
			})
		}
	}
}

// Waiting does not bring back writes that no node shows, so the cycle must end long before the settle timeout.
func TestLostWritesEndTheWait(t *testing.T) {
	for _, text := range []string{"pause", "kill_primary_mid_write"} {
		simulate(t, text, func(t *testing.T, f *fixture) {
			f.Settings.SettleTimeout = time.Minute
			f.listAs(func(_ int, rows []cluster.Row) []cluster.Row { return rows[:min(20, len(rows))] })
			if o := f.run(); o.Record.Verdict == metrics.Pass || o.Record.Verdict == metrics.Error || o.duration() > 20*time.Second {
				t.Errorf("%s: %v after %v", text, o.Record.Verdict, o.duration())
			}
		})
	}
}

func TestDisabledGuaranteesDoNotGate(t *testing.T) {
	simulate(t, "partition", func(t *testing.T, f *fixture) {
		f.store.AcksWithoutQuorum, f.Settings.Guarantees.Durable = true, false
		o := f.run()
		if o.want(metrics.Pass); o.finding("false_ack").Verdict != metrics.Fail {
			t.Errorf("the violation was not reported: %+v", o.finding("false_ack"))
		}
	})
}

func TestNodeThatDoesNotRestartFails(t *testing.T) {
	for _, needsPeers := range []bool{false, true} {
		simulate(t, "kill(node=1)", func(t *testing.T, f *fixture) {
			f.Settings.NeedsPeers = needsPeers
			f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
				return sleep(ctx, time.Duration(len(n.Exits()))*time.Hour)
			}
			o := f.run()
			if o.want(metrics.Fail, "crash_recovery"); o.finding(metrics.HarnessCheck).Verdict != metrics.Pass || o.StopReason != nil {
				t.Errorf("the harness is blamed: %+v, %v", o.finding(metrics.HarnessCheck), o.StopReason)
			}
		})
	}
}

func TestFailedStartEndsOnlyACampaignThatNeverWorked(t *testing.T) {
	simulate(t, "pause", func(t *testing.T, f *fixture) {
		fail := func(context.Context, *fakelab.Node) error { return errors.New("no licence") }
		f.lab.OnStart = fail
		f.run().wantStop(event.NotReady, "no licence")
		f.lab.OnStart = nil
		f.run().want(metrics.Pass)
		f.lab.OnStart = fail
		o := f.run()
		if o.want(metrics.Error); o.StopReason != nil {
			t.Errorf("the campaign ends: %v", o.StopReason)
		}
	})
}

func TestRefusedWarmUpEndsTheCampaignAtOnce(t *testing.T) {
	simulate(t, "pause", func(t *testing.T, f *fixture) {
		f.answerWrites(cluster.WriteResult{Outcome: cluster.Refused, Code: 400, Body: "invalid source"})
		o := f.run()
		if o.wantStop(event.WriteRefused, "invalid source"); o.duration() > 2*time.Second {
			t.Errorf("it took %v to report it, want at most 2s", o.duration())
		}
	})
}

func TestStoreThatNeverAcknowledgesIsInconclusive(t *testing.T) {
	simulate(t, "partition", func(_ *testing.T, f *fixture) {
		f.answerWrites(cluster.WriteResult{QuorumNotMet: true, Code: 503})
		o := f.run()
		o.wantStop(event.NotReady, "status 503")
		o.want(metrics.Inconclusive)
	})
}

func TestExitDuringTheWarmUpIsNoTimeout(t *testing.T) {
	simulate(t, "pause", func(t *testing.T, f *fixture) {
		f.store.OnWrite = func(_ context.Context, n *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
			n.Exit(cluster.Exit{Status: "exit status 1"})
			return &cluster.WriteResult{Outcome: cluster.Unknown, Err: errors.New("connection reset")}
		}
		o := f.run()
		if s := o.StopReason; s == nil || s.Code != event.NotReady || !strings.Contains(s.Message, "before its node exited") {
			t.Errorf("stop reason %#v, want one that names the exit", s)
		}
		if o.duration() > time.Second {
			t.Errorf("it took %v to report it, want at most 1s", o.duration())
		}
	})
}

func TestSlowWarmUpDoesNotEndACampaign(t *testing.T) {
	simulate(t, "pause", func(_ *testing.T, f *fixture) {
		var isWarm [3]atomic.Bool
		f.store.OnWrite = func(ctx context.Context, n *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
			if !isWarm[n.Config().Index].Swap(true) {
				_ = sleep(ctx, 3*time.Second) // the store reports the end of ctx
			}
			return nil
		}
		f.run().want(metrics.Pass)
	})
}
