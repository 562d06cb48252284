package live

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/internal/linux/procs"
	"chaosctl/runner/tools/up/api"
)

// group is the faults that one request has started.
type group struct {
	starter
	id         string
	number     int // counts the requests
	deployment *deployment
	random     *rand.Rand
	healNow    chan struct{}
	runs       []*run

	healing     sync.Once
	isOrphaned  atomic.Bool            // its process has ended without a heal
	interrupter atomic.Pointer[string] // another test that has ended the faults
}

// starter says for whom some faults are.
type starter struct {
	owner    int  // the pid of the test, or callers.Unknown
	isShared bool // any caller may take them, or none
}

func (g *group) add(ctx context.Context, f timedFault) *run {
	r := launch(ctx, g.deployment, f, rand.New(rand.NewPCG(g.random.Uint64(), g.random.Uint64())), g.healNow)
	g.runs = append(g.runs, r)
	return r
}

func (g *group) describe() api.Started {
	s := api.Started{ID: g.id, Faults: []api.Effect{}}
	endsAlone := true
	for _, r := range g.runs {
		effect, _ := r.result() // the heal reports an error
		s.Faults = append(s.Faults, effect)
		s.Steps = s.Steps || r.Spec.Steps
		s.DurationMS = max(s.DurationMS, (r.delay + r.limit).Milliseconds())
		endsAlone = endsAlone && r.limit > 0
	}
	if !endsAlone {
		s.DurationMS = 0
	}
	return s
}

// abort heals the faults without waiting for their steps.
func (g *group) abort() {
	for _, r := range g.runs {
		r.abort()
	}
}

func (g *group) await() {
	for _, r := range g.runs {
		<-r.ended
	}
}

// followOwner aborts the faults if a process ends before it has healed them.
func (g *group) followOwner(owner procs.ID) {
	const interval = 50 * time.Millisecond
	for ticks := time.Tick(interval); owner.Lives(); {
		select {
		case <-ticks:
		case <-g.healNow:
			return
		case <-g.deployment.closing:
			return
		}
	}
	g.isOrphaned.Store(true)
	g.abort()
}

// endIfOrphaned reports whether the process of the faults has ended, and then waits for their end. No other test should fail for them.
func (g *group) endIfOrphaned() bool {
	if !g.isOrphaned.Load() {
		return false
	}
	g.await()
	return true
}

// heal ends the faults after their steps, or at the end of ctx, and returns their effects on the test.
func (g *group) heal(ctx context.Context) (effects []api.Effect, err error) {
	g.healing.Do(func() { close(g.healNow) })
	defer context.AfterFunc(ctx, g.abort)()
	g.await()
	for _, r := range g.runs {
		effect, runErr := r.result()
		if reason := g.whyUntested(r); reason != "" && effect.Effective {
			effect.Effective = false
			effect.Reason = reason
		}
		effects = append(effects, effect)
		err = errors.Join(err, runErr)
	}
	return effects, err
}
