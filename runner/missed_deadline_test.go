package runner_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

func TestAShardThatMissesItsDeadlineIsAnErrorWithItsDump(t *testing.T) {
	dump := strings.Repeat("goroutine 1 [sync.Mutex.Lock]:\n", 1000)
	death := event.Event{Type: event.ShardDied, Error: "it missed its deadline", Stderr: dump, MissedDeadline: true}
	for name, isAfterLastCycle := range map[string]bool{"in a cycle": false, "after its last cycle": true} {
		t.Run(name, func(t *testing.T) {
			c := campaign(t, func(c *runner.Campaign) { c.Cycles = 1 })
			launcher := &fakeLauncher{script: func(ctx context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
				if isAfterLastCycle {
					passAll(ctx, s, nil, emit)
				}
				emit(death)
			}}
			var message string
			result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: func(e event.Event) error {
				message += e.Error
				return nil
			}})
			isStopped := result.StopReason != nil && result.StopReason.Code == event.HarnessFailed
			if err != nil || isStopped != isAfterLastCycle || !isStopped && result.Summary.Verdict != metrics.Error {
				t.Errorf("verdict %v, stop reason %v, error %v", result.Summary.Verdict, result.StopReason, err)
			}
			_, file, _ := strings.Cut(message, "its output is in ")
			if kept, err := os.ReadFile(filepath.Join(c.Dir, file)); err != nil || string(kept) != dump {
				t.Errorf("the file of %q has %d of %d bytes: %v", message, len(kept), len(dump), err)
			}
		})
	}
}
