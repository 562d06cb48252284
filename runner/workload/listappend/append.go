// Package listappend is the workload append: short transactions that read lists and append unique numbers to them.
package listappend

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// The shape of the workload. Few keys at a time make transactions conflict, and replacing them keeps lists short.
const (
	maxSteps   = 4
	activeKeys = 6
	keyLife    = 16 // transactions after which the oldest key is replaced
)

// Kind returns the workload for a registry.
func Kind() load.Kind {
	return load.Kind{
		Name: "append", Summary: "transactions that read lists and append to them, to check isolation", Family: history.Transactions,
		New: newWorkload,
	}
}

type workload struct {
	load.Env
	client cluster.Transactor
	seed   uint64

	mu           sync.Mutex // guards the fields below
	begun        int
	isLeaderless bool        // every node accepts transactions, so clients use all of them
	elements     map[int]int // that each node showed last
}

func newWorkload(env load.Env) (load.Workload, error) {
	client, ok := env.Server.(cluster.Transactor)
	if !ok {
		return load.Workload{}, errors.New("it has no transactions")
	}
	w := &workload{Env: env, client: client, seed: env.Rand.Uint64(), elements: map[int]int{}}
	return load.Workload{
		Begin: w.begin, IsRead: func(index int) bool { return isRead(w.plan(index)) },
		WarmUp: w.warmUp, Read: w.readNode, Finish: w.finish, Digest: fmt.Sprintf("%016x", w.seed),
	}, nil
}

// plan returns the steps of a transaction, with keys from 0. Transaction 12 appends 121, 122 and so on, so a number names its writer.
func (w *workload) plan(index int) []cluster.Step {
	r := rand.New(rand.NewPCG(w.seed, uint64(index)))
	steps := make([]cluster.Step, 1+r.IntN(maxSteps))
	var appended []int
	for i := range steps {
		if steps[i].Key = r.IntN(activeKeys); r.IntN(2) == 0 {
			steps[i].Append, appended = 10*index+i+1, append(appended, steps[i].Key)
		}
	}
	// Appends take their keys in ascending order. Otherwise databases with locks would spend the cycle detecting deadlocks.
	slices.Sort(appended)
	for i := range steps {
		if steps[i].Append != 0 {
			steps[i].Key, appended = appended[0], appended[1:]
		}
	}
	return steps
}

func isRead(steps []cluster.Step) bool {
	return !slices.ContainsFunc(steps, func(s cluster.Step) bool { return s.Append != 0 })
}

// begin moves the keys by the number of transactions so far, not by the index, so that slow clients meet fast ones.
func (w *workload) begin(call load.Call) load.Request {
	w.mu.Lock()
	defer w.mu.Unlock()
	steps := w.plan(call.Index)
	for i := range steps {
		steps[i].Key += w.begun / keyLife
	}
	w.begun++
	if w.isLeaderless {
		return w.request(steps, load.OwnNode)
	}
	return w.request(steps, load.Primary)
}

func (w *workload) request(steps []cluster.Step, route load.Route) load.Request {
	r := load.Request{Kind: history.Write, Data: format(steps, nil), Route: route}
	if isRead(steps) {
		r.Kind = history.Read
	}
	r.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
		result := w.transact(ctx, n, cluster.Transaction{Namespace: w.Namespace, Steps: steps, Sent: sent})
		if result.Outcome != cluster.Acknowledged {
			return load.Result{WriteResult: result.WriteResult}
		}
		return load.Result{WriteResult: result.WriteResult, Data: format(steps, result.Lists)}
	}
	return r
}

// transact treats an answer with the wrong number of lists as no answer, because the mistake is the adapter's.
func (w *workload) transact(ctx context.Context, n cluster.NodeConfig, t cluster.Transaction) cluster.TransactionResult {
	result := w.client.Transact(ctx, n, t)
	reads := each.Count(t.Steps, func(s cluster.Step) bool { return s.Append == 0 })
	if result.Outcome == cluster.Acknowledged && len(result.Lists) != reads {
		result.Outcome, result.Err = cluster.Unknown, fmt.Errorf("the client returned %d lists for %d reads", len(result.Lists), reads)
	}
	return result
}

func format(steps []cluster.Step, lists [][]int) string {
	recorded := make([]history.Step, len(steps))
	for i, s := range steps {
		if recorded[i] = (history.Step{IsRead: s.Append == 0, Key: s.Key, Value: s.Append}); s.Append == 0 && len(lists) > 0 {
			recorded[i].List, lists = append([]int{}, lists[0]...), lists[1:]
		}
	}
	return history.FormatSteps(recorded)
}

// warmUp also reads, so that a client whose reads do not work is refused before the first fault.
func (w *workload) warmUp(ctx context.Context, n cluster.NodeConfig, namespace string, try int) cluster.WriteResult {
	leader, err := w.Server.Leader(ctx, w.Nodes)
	w.mu.Lock()
	w.isLeaderless = err == nil && leader == cluster.AnyNode
	w.mu.Unlock()
	return w.transact(ctx, n, cluster.Transaction{Namespace: namespace, Steps: []cluster.Step{{Append: try}, {}}}).WriteResult
}
