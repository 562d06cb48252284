package liveness

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
	"chaosctl/runner/load"
)

const (
	// A run of refusals is due to chance or to the load, unless it would be less likely than this without a fault.
	refusalOdds = 1e-4
	// rateConfidence belongs to the lower bound of the share of attempts that a cluster without faults acknowledges.
	rateConfidence = 0.95
)

// Request is an attempt of an operation at a node.
type Request struct {
	Operation string
	Node      int
	Client    int
}

// Life lists the requests that a cluster has received since its start.
type Life struct {
	Requests []Request // in their order
	Clients  int
	Began    time.Duration // of the cycle with the refusals, since the start of the cluster
}

// control sends the life of a cluster to one without faults.
type control struct {
	config  *Config
	life    Life
	steps   map[string]load.Step
	results []result          // of the last pass, by request
	seen    map[response]bool // in any pass

	hasUsers bool
	// mayHaveQuota is set if status 429 is in question. hasQuota has the operations that it has outlasted the limit for.
	mayHaveQuota bool
	hasQuota     sync.Map
}

// response is a refusal of an operation, or with the status 0 its success. Without words, it stands for any.
type response struct {
	operation string
	status    int
	words     string
}

// FindCauses gives refusals their causes. The nodes of the config belong to a new cluster without faults, which gets all requests of a
// life twice, and then the samples. It leaves a refusal without a cause if ctx ends first.
func FindCauses(ctx context.Context, config Config, life Life, refusals []history.Refusal) {
	c := &control{config: &config, life: life, steps: map[string]load.Step{}, seen: map[response]bool{}}
	c.hasUsers = slices.ContainsFunc(refusals, func(r history.Refusal) bool { return r.OfUser || r.Sample != nil })
	c.mayHaveQuota = slices.ContainsFunc(refusals, func(r history.Refusal) bool { return r.Status == http.StatusTooManyRequests })
	if len(life.Requests) > 0 {
		c.replay(ctx, refusals)
	}
	compareRates(ctx, config, refusals)
	for _, r := range refusals {
		config.Usual.addControl(r)
	}
}

// replay sends the life at least once, because errors too may come with the state of an application.
func (c *control) replay(ctx context.Context, refusals []history.Refusal) {
	for _, step := range c.config.Workload.Liveness(newView(ctx, c.config, load.BeforeLoad)).Steps {
		c.steps[step.Operation] = step
	}
	isOpen := func(r history.Refusal) bool { return r.Cause == "" && !r.NeedsRate() }
	for _, isLast := range []bool{false, true} {
		if isLast && !slices.ContainsFunc(refusals, isOpen) {
			return
		}
		if isLast { // the application may refuse by the clock, like an auction that has closed
			wait.Sleep(ctx, c.life.Began+refusals[0].From-c.config.Elapsed())
		}
		c.sendAll(ctx)
		if ctx.Err() != nil {
			return
		}
		for i, r := range c.life.Requests {
			switch got := c.results[i]; got.outcome {
			case served:
				c.seen[response{operation: r.Operation}] = true
			case declined:
				c.seen[response{r.Operation, got.code, ""}] = true
				c.seen[response{r.Operation, got.code, wordsOf(got.problem)}] = true
			default:
			}
		}
		for i := range refusals {
			if r := &refusals[i]; isOpen(*r) {
				c.judge(r, isLast)
			}
		}
	}
}

func (c *control) sendAll(ctx context.Context) {
	c.results = make([]result, len(c.life.Requests))
	var clients errgroup.Group
	clients.SetLimit(c.life.Clients)
	for i, r := range c.life.Requests {
		if step, exists := c.steps[r.Operation]; exists && ctx.Err() == nil {
			clients.Go(func() error {
				c.results[i] = c.send(c.contextOf(ctx, r), step, r.Node)
				return nil
			})
		}
	}
	_ = clients.Wait() // the results have the errors
}

// contextOf gives a request its own user if a single one was refused, because that one may have used up a quota.
func (c *control) contextOf(ctx context.Context, r Request) context.Context {
	if c.hasUsers {
		return load.WithClient(ctx, r.Client)
	}
	return ctx
}

// send waits for a rate limit, and looks for the leader, because only a decision of the application uses up its stock. Status 429 is
// such a decision if it outlasts the limit.
func (c *control) send(ctx context.Context, step load.Step, node int) result {
	serving := c.config.Serving
	began := c.config.Elapsed()
	for others := 0; ; {
		r := attempt(ctx, c.config, step, node)
		_, hasQuota := c.hasQuota.Load(step.Operation)
		switch {
		case r.outcome == throttled && c.mayHaveQuota && (hasQuota || r.began-began > c.config.Limit+r.retryAfter):
			c.hasQuota.Store(step.Operation, true)
			r.outcome = declined
			r.code = http.StatusTooManyRequests
			return r
		case r.outcome == throttled && wait.Sleep(ctx, max(r.retryAfter, c.config.Interval)):
		case !r.isFinal() && others < len(serving) && ctx.Err() == nil:
			others++
			node = serving[(slices.Index(serving, node)+1)%len(serving)]
		default:
			return r
		}
	}
}

// judge compares a refusal with as many attempts at the end of a pass.
func (c *control) judge(r *history.Refusal, isLast bool) {
	var acknowledged, decided int
	for i, request := range slices.Backward(c.life.Requests) {
		isDecision := c.results[i].outcome == served || c.results[i].outcome == declined
		if request.Operation != r.Operation || !isDecision || decided == r.Attempts {
			continue
		}
		decided++
		if c.results[i].outcome == served {
			acknowledged++
		}
	}
	isExplained := acknowledged == 0 || math.Pow(1-stats.LowerBound(acknowledged, decided, rateConfidence), float64(r.Attempts)) > refusalOdds
	r.Evidence = fmt.Sprintf("a cluster without faults acknowledged %d of its last %d attempts", acknowledged, decided)
	if r.OfUser || r.Sample != nil { // other requests were served on both clusters
		isExplained = true
		r.Evidence = "a cluster without faults refused it in that way too"
	}
	if isExplained && !c.seen[response{r.Operation, r.Status, r.Words}] { // a shop that sells out does not explain a closed connection
		isExplained = false
		r.Evidence = "a cluster without faults never refused it in that way"
	}
	switch hasSucceeded := c.seen[response{operation: r.Operation}]; {
	case hasSucceeded && isExplained:
		r.Cause = history.RefusedByLoad
	case !isLast:
	case hasSucceeded:
		r.Cause = history.RefusedByFault
	default:
		r.Cause = history.RefusedUnknown
		r.Evidence = "a cluster without faults never acknowledged it"
	}
}
