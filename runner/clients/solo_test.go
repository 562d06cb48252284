package clients

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// startResting starts the clients of a chain, which begin no planned operation by themselves.
func startResting(t *testing.T, l *Load) (b *Bursts, stop func()) {
	t.Helper()
	b, stop = StartBursts(t.Context(), l.Next(1), 1)
	if !b.Rest(t.Context()) {
		t.Fatal("the clients did not rest")
	}
	return b, stop
}

func TestBeginGetsOnlyPlannedOperations(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := leaderless(0)
		write := l.config.Workload.Begin
		var begun, probed []int
		l.config.Workload.Begin = func(c load.Call) load.Request {
			begun = append(begun, c.Index)
			return write(c)
		}
		l.config.Workload.Probe = func(c load.Call) load.Request {
			probed = append(probed, c.Index)
			return write(c)
		}
		b, stop := startResting(t, l)
		defer stop()
		b.SendAlone(t.Context(), "*", nil)
		b.SendAs(t.Context(), 0, "*", nil)
		b.SendOne(t.Context(), "*")
		b.SendTogether(t.Context(), 1, "*")
		if !slices.Equal(begun, []int{0, 1}) || !slices.Equal(probed, []int{12, 13}) {
			t.Errorf("with 12 planned operations, Begin got %v and Probe got %v", begun, probed)
		}
	})
}

func TestAPanicOfTheWorkloadLetsOtherClientsEnd(t *testing.T) {
	t.Parallel()
	for name, send := range map[string]func(context.Context, *Bursts){
		"alone": func(ctx context.Context, b *Bursts) { b.SendAlone(ctx, "order", nil) },
		"extra": func(ctx context.Context, b *Bursts) { b.SendAs(ctx, 1, "order", nil) },
		"one":   func(ctx context.Context, b *Bursts) { b.SendOne(ctx, "order") },
		"again": func(ctx context.Context, b *Bursts) { b.Retry(ctx, history.Operation{}) },
		"probe": func(ctx context.Context, b *Bursts) { b.probe(ctx, 0, 0, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := leaderless(0)
			l.config.Workload = load.Workload{Operations: []string{"order"}} // each of its functions is nil
			defer func() {
				if cause := recover(); cause == nil || !l.mu.TryLock() {
					t.Errorf("the panic %v has left the clients locked", cause)
				}
			}()
			send(t.Context(), &Bursts{Part: l.Next(1), progressed: make(chan struct{})})
		})
	}
}
