package live

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/wait"
	"chaosctl/internal/tools/up/api"
)

// group is the faults that one request has started.
type group struct {
	id         string
	deployment *deployment
	random     *rand.Rand
	healNow    chan struct{}
	runs       []*run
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
	g.abort()
}

// heal ends the faults after their steps, or at the end of ctx. Call it once.
func (g *group) heal(ctx context.Context, allowsNoEffect bool) (api.Evidence, error) {
	close(g.healNow)
	defer context.AfterFunc(ctx, g.abort)()
	g.await()
	evidence := api.Evidence{Effective: true, Faults: []api.Effect{}, Down: []int{}}
	var errs []error
	var reasons []string
	for _, r := range g.runs {
		effect, err := r.result()
		errs = append(errs, err)
		evidence.Faults = append(evidence.Faults, effect)
		if !effect.Effective {
			evidence.Effective = false
			reasons = append(reasons, fmt.Sprintf("%s had no effect: %s", effect.Fault, effect.Reason))
		}
	}
	if d := g.deployment; !wait.IsClosed(d.closing) {
		evidence.Down = d.keeper.down()
		errs = append(errs, d.keeper.takeCrashes())
	}
	err := errors.Join(errs...)
	if err == nil && !evidence.Effective && !allowsNoEffect {
		err = &api.Error{Code: api.NoEffect, Message: strings.Join(reasons, "; ")}
	}
	if err != nil {
		return evidence, &api.Error{Code: codeOf(err), Message: err.Error(), Evidence: &evidence}
	}
	return evidence, nil
}
