//go:build integration

package simulation

import (
	"flag"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/test/support/needs"
)

var (
	seedFlag    = flag.Uint64("seed", 0, "run the history of this seed only, and log its events")
	historyFlag = flag.String("history", "", "with -seed: run these steps instead of the generated ones")
	messageFlag = flag.Bool("messages", false, "with -seed: log all messages and stored states")
	seedsFlag   = flag.Uint64("seeds", 2000, "number of histories")
	firstFlag   = flag.Uint64("first", 0, "seed of the first of them; by default 1, or a new one with -for")
	timeFlag    = flag.Duration("for", 0, "run histories for this time, instead of -seeds")
)

// TestHistories runs random histories. They are the same ones each time, except with -for and without -first.
func TestHistories(t *testing.T) {
	needs.Long(t)
	if *seedFlag != 0 {
		repeat(t)
		return
	}
	first, count := max(1, *firstFlag), *seedsFlag
	if *timeFlag > 0 && *firstFlag == 0 {
		first = uint64(time.Now().UnixNano())
	}
	start := time.Now()
	var next atomic.Uint64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for !t.Failed() {
				i := next.Add(1) - 1
				if *timeFlag == 0 && i >= count || *timeFlag > 0 && time.Since(start) > *timeFlag {
					return
				}
				generators := []func(uint64) (Config, []Step){Generate}
				if (first+i)%4 == 1 { // other histories seldom have a rename meet an update
					generators = append(generators, generateRenames, generateRenameCrash)
				}
				for _, generate := range generators {
					if c, steps := generate(first + i); Run(c, steps) != nil {
						t.Error(explain(c, steps))
					}
				}
			}
		})
	}
	workers.Wait()
	took := time.Since(start)
	t.Logf("%d histories in %v: %.0f per second", next.Load(), took.Round(time.Millisecond), float64(next.Load())/took.Seconds())
}

// repeat runs one history and logs it.
func repeat(t *testing.T) {
	c, steps := Generate(*seedFlag)
	if *historyFlag != "" {
		var err error
		if steps, err = ParseHistory(*historyFlag); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%+v\n%s", c, format(steps))
	if err := run(c, steps, tracer{log: t.Logf, messages: *messageFlag}); err != nil {
		t.Error(err)
	}
}

// explain shortens a history that fails and describes it.
func explain(c Config, steps []Step) string {
	steps = Shrink(c, steps)
	var events strings.Builder
	err := run(c, steps, tracer{log: func(format string, args ...any) { fmt.Fprintf(&events, format+"\n", args...) }})
	return fmt.Sprintf("seed %d fails: %v\n%+v, events:\n%s\nTo repeat the shortest history that fails:\n"+
		"go test -tags integration,long ./server/internal/replication/simulation -run Histories -v -seed %d -history '\n%s'",
		c.Seed, err, c, events.String(), c.Seed, format(steps))
}

func format(steps []Step) string {
	var out strings.Builder
	for _, s := range steps {
		fmt.Fprintln(&out, s)
	}
	return out.String()
}
