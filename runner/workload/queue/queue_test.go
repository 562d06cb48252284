package queue_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/workload/queue"
	"chaosctl/test/support/needs"
)

const (
	redelivery = time.Second
	clients    = 4
	operations = 200
)

type entry struct {
	message string
	due     time.Time // when it may be delivered
}

// broker is an ordered queue that delivers exactly once, unless it has a defect. During faults, requests and answers get lost.
type broker struct {
	cluster.Server
	defect string

	mu        sync.Mutex // guards the fields below
	rand      *rand.Rand
	entries   []*entry
	hasFaults bool
	closedAt  time.Time // of the idle consumers
}

func (b *broker) CloseConsumers() { b.closedAt = time.Now() }

// isRebalancing reports whether the drain gets empty polls: until its idle consumers are closed, and long after that.
func (b *broker) isRebalancing() bool {
	isEarly := b.closedAt.IsZero() || time.Since(b.closedAt) < 8*redelivery
	return !b.hasFaults && (b.defect == "rebalances" && isEarly || b.defect == "rebalances forever")
}

func (b *broker) RedeliveryTimeout() time.Duration { return redelivery }

func (b *broker) Declare(context.Context, cluster.NodeConfig, string) cluster.WriteResult {
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

// request applies an effect at a random moment. Without an answer, it may have been applied, or may be applied later.
func (b *broker) request(mayBeLate bool, effect func()) cluster.WriteResult {
	b.mu.Lock()
	before, after, fate := time.Duration(1+b.rand.IntN(5e6)), time.Duration(1+b.rand.IntN(5e6)), b.rand.IntN(40)
	if !b.hasFaults {
		fate = -1
	}
	b.mu.Unlock()
	apply := func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		effect()
	}
	time.Sleep(before)
	defer time.Sleep(after)
	switch {
	case fate == 0:
		return cluster.WriteResult{Outcome: cluster.Refused}
	case fate == 1:
	case fate == 2 && mayBeLate:
		time.AfterFunc(20*after, apply)
	case fate == 3:
		apply()
	default:
		apply()
		return cluster.WriteResult{Outcome: cluster.Acknowledged}
	}
	return cluster.WriteResult{}
}

func (b *broker) shows(defect string) bool { return b.defect == defect && b.rand.IntN(4) == 0 }

func (b *broker) Enqueue(_ context.Context, _ cluster.NodeConfig, _, message string, _ func()) cluster.WriteResult {
	return b.request(true, func() {
		switch {
		case b.shows("drops"):
		case b.shows("invents"):
			b.entries = append(b.entries, &entry{message: message}, &entry{message: message + "?"})
		case b.shows("copies"):
			b.entries = append(b.entries, &entry{message: message}, &entry{message: message})
		case b.shows("prepends"):
			b.entries = slices.Insert(b.entries, 0, &entry{message: message})
		default:
			b.entries = append(b.entries, &entry{message: message})
		}
	})
}

func (b *broker) Dequeue(_ context.Context, n cluster.NodeConfig, _ string) (d cluster.Delivery) {
	if (b.defect == "node down" || b.defect == "node lost") && n.Index == 1 || n.Index == 2 {
		return cluster.Delivery{WriteResult: cluster.WriteResult{Outcome: cluster.Refused}}
	}
	if b.defect == "follower" && n.Index == 1 {
		return cluster.Delivery{WriteResult: cluster.WriteResult{Outcome: cluster.Refused, NotLeader: true}}
	}
	var taken *entry
	d.WriteResult = b.request(false, func() {
		if i := slices.IndexFunc(b.entries, func(e *entry) bool { return !e.due.After(time.Now()) }); i >= 0 && !b.isRebalancing() {
			taken = b.entries[i]
			if taken.due = time.Now().Add(redelivery); b.defect == "never redelivers" {
				taken.due = taken.due.Add(time.Hour)
			}
		}
	})
	if d.Outcome != cluster.Acknowledged || taken == nil {
		return d
	}
	d.Found, d.Message, d.Abandon = true, taken.message, func() {}
	d.Ack = func(context.Context) cluster.WriteResult {
		return b.request(true, func() {
			if b.defect != "ignores acks" && !b.shows("forgets acks") {
				b.entries = slices.DeleteFunc(b.entries, func(e *entry) bool { return e == taken })
			}
		})
	}
	return d
}

// simulate runs the workload as the harness does. It needs the clock of synctest.
func simulate(t *testing.T, seed uint64, defect string, as func(*broker) cluster.Server) *history.History {
	t.Helper()
	b := &broker{defect: defect, rand: rand.New(rand.NewPCG(seed, 1)), hasFaults: true}
	nodes := []cluster.NodeConfig{{Index: 0}, {Index: 1}, {Index: 2}} // the last one serves no clients
	env := load.Env{Server: as(b), Nodes: nodes, Serving: []int{0, 1}, Namespace: "q", Rand: rand.New(rand.NewPCG(seed, 2))}
	if defect == "node lost" {
		env.Lost = func() []int { return []int{1} }
	}
	w, err := queue.Kind().New(env)
	if err != nil {
		t.Fatal(err)
	}
	h := &history.History{Operations: make([]history.Operation, operations), Expectations: history.Expectations{
		Family: history.Queues, Guarantees: history.Guarantees{ExactlyOnce: true, Ordered: true},
	}}
	start := time.Now()
	var mu sync.Mutex // calls of Begin and Done never overlap
	send := func(r load.Request, call load.Call) history.Operation {
		node, isFixed := r.Route.Node()
		if !isFixed {
			node = 0
		}
		op := history.Operation{Index: call.Index, Process: call.Client, Kind: r.Kind, Data: r.Data, Invoked: time.Since(start)}
		result := r.Send(t.Context(), nodes[node], func() {})
		op.Returned, op.ID = time.Since(start), result.ID
		op.Outcome = map[cluster.Outcome]history.Outcome{cluster.Acknowledged: history.OK, cluster.Refused: history.Refused}[result.Outcome]
		if result.Data != "" {
			op.Data = result.Data
		}
		if r.Done != nil {
			mu.Lock()
			defer mu.Unlock()
			r.Done(op)
		}
		return op
	}
	var active sync.WaitGroup
	for client := range clients {
		active.Go(func() {
			time.Sleep(time.Duration(client)) // so that the seed decides who draws first
			for i := client; i < operations; i += clients {
				call := load.Call{Index: i, Client: client}
				mu.Lock()
				r := w.Begin(call)
				mu.Unlock()
				h.Operations[i] = send(r, call)
			}
		})
	}
	active.Wait()
	b.mu.Lock()
	b.hasFaults = false
	b.mu.Unlock()
	if err := w.Finish(t.Context(), func(r load.Request) history.Operation {
		h.Operations = append(h.Operations, send(r, load.Call{Index: len(h.Operations), Client: clients}))
		return h.Operations[len(h.Operations)-1]
	}); err != nil {
		t.Fatal(err)
	}
	return h
}

type verdicts map[string]metrics.Verdict

func TestDefects(t *testing.T) {
	t.Parallel()
	undrained := verdicts{"lost_messages": metrics.Inconclusive, "repeated_messages": metrics.Inconclusive}
	expectVerdicts(t, func(b *broker) cluster.Server { return b }, map[string]verdicts{
		"none":               {},
		"node lost":          {},
		"follower":           {},
		"drops":              {"lost_messages": metrics.Fail},
		"never redelivers":   {"lost_messages": metrics.Fail},
		"invents":            {"unexpected_messages": metrics.Fail},
		"copies":             {"repeated_messages": metrics.Fail},
		"forgets acks":       {"repeated_messages": metrics.Fail},
		"prepends":           {"reordered_messages": metrics.Fail},
		"ignores acks":       {"lost_messages": metrics.Inconclusive, "repeated_messages": metrics.Fail},
		"node down":          undrained,
		"rebalances":         {},
		"rebalances forever": undrained,
	})
}

// expectVerdicts expects each defect under its own name, and no other finding.
func expectVerdicts(t *testing.T, as func(*broker) cluster.Server, defects map[string]verdicts) {
	t.Helper()
	_, hasOffsets := as(nil).(cluster.Log)
	for defect, want := range defects {
		seeds := needs.Seeds(2, 10)
		if len(want) == 0 && !hasOffsets {
			seeds = needs.Seeds(10, 100)
		}
		for seed := range seeds {
			synctest.Test(t, func(t *testing.T) {
				h := simulate(t, seed, defect, as)
				for _, c := range check.All() {
					if c.Family != history.Queues || c.Name == "offset_conflicts" && !hasOffsets {
						continue
					}
					verdict, isSpecial := want[c.Name]
					if !isSpecial {
						verdict = metrics.Pass
					}
					if f := c.Evaluate(h); f.Verdict != verdict || !f.Gating {
						t.Errorf("%s, seed %d: got %+v, want %v", defect, seed, f, verdict)
					}
				}
			})
		}
	}
}

func TestSystemWithoutQueues(t *testing.T) {
	t.Parallel()
	if _, err := queue.Kind().New(load.Env{}); err == nil {
		t.Error("got no error")
	}
}
