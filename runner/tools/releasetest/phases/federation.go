package phases

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
)

const (
	agents         = 4
	writesPerAgent = 50
	quorumTimeout  = 2 * time.Second
	readInterval   = 50 * time.Millisecond
)

// federation is the result of FederationPhase: three nodes that replicate to each other.
type federation struct {
	Result
	TotalWrites  int            `json:"total_writes"`
	OK           int            `json:"ok"`
	QuorumNotMet int            `json:"quorum_not_met"`
	Fail         int            `json:"fail"`
	Counts       map[string]int `json:"counts"`        // rows by node
	MissingAcked map[string]int `json:"missing_acked"` // acknowledged writes that a node lacks
	ConvergeMS   *float64       `json:"converge_ms"`   // null if the nodes did not agree in time
	OnePeerDown  string         `json:"probe1_single_peer_down"`
	BothDown     string         `json:"probe2_both_peers_down"`

	missing map[string][]string // keys of the acknowledged writes that a node lacks
}

func (t Task) runFederation(ctx context.Context) (any, error) {
	f := &federation{Result: newResult(FederationPhase), Counts: map[string]int{}, MissingAcked: map[string]int{}, missing: map[string][]string{}}
	settings := cycle.Settings{Nodes: runner.DefaultNodes, Quorum: runner.DefaultQuorum, QuorumTimeout: quorumTimeout}
	return f, t.withCluster(ctx, settings, func(system cluster.System, nodes lab.Cluster) {
		configs := each.Map(nodes.Nodes(), lab.Node.Config)
		if err := start(ctx, nodes); err != nil {
			f.failOn(err)
		} else {
			f.converge(ctx, system, configs, f.write(ctx, system, configs))
			f.probe(ctx, system, nodes)
		}
		f.finish(ctx)
	})
}

// nodeLabel returns the name of a node in phase files.
func nodeLabel(node int) string { return string(rune('a' + node)) }

// write has all agents write at the same time, each to one node. It returns the values of the acknowledged writes by their keys.
func (f *federation) write(ctx context.Context, system cluster.System, nodes []cluster.NodeConfig) map[string]string {
	acked := map[string]string{}
	var mu sync.Mutex // guards acked and f
	var group sync.WaitGroup
	for agent := range agents {
		group.Go(func() {
			for i := range writesPerAgent {
				key := fmt.Sprintf("agent %d write %d", agent, i)
				w := cluster.Write{
					Namespace: namespace, Key: key, Value: "value of " + key,
					Fields: map[string]string{"agent_id": strconv.Quote(fmt.Sprintf("ai:agent-%d", agent))},
				}
				result := system.Write(ctx, nodes[agent%len(nodes)], w)
				mu.Lock()
				f.count(result)
				if result.Outcome == cluster.Acknowledged {
					acked[key] = w.Value
				}
				mu.Unlock()
			}
		})
	}
	group.Wait()
	f.failIf(f.OK < f.TotalWrites, "%d of %d writes were acknowledged", f.OK, f.TotalWrites)
	return acked
}

func (f *federation) count(w cluster.WriteResult) {
	f.TotalWrites++
	switch {
	case w.Outcome == cluster.Acknowledged:
		f.OK++
	case w.QuorumNotMet:
		f.QuorumNotMet++
	default:
		f.Fail++
	}
}

// converge reads all nodes until each has every acknowledged write.
func (f *federation) converge(ctx context.Context, system cluster.System, nodes []cluster.NodeConfig, acked map[string]string) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, runner.DefaultSettleTimeout)
	defer cancel()
	for ctx.Err() == nil {
		missing, err := f.read(ctx, system, nodes, acked)
		if err == nil && missing == 0 {
			f.ConvergeMS = new(metrics.Milliseconds(time.Since(began)))
			return
		}
		if !wait.Sleep(ctx, readInterval) {
			f.failOn(err)
		}
	}
	for i := range nodes {
		if missing := f.missing[nodeLabel(i)]; len(missing) > 0 {
			f.failIf(true, "node %s lacks %d of %d acknowledged writes after %v, such as %q",
				nodeLabel(i), len(missing), len(acked), runner.DefaultSettleTimeout, missing[0])
		}
	}
	f.failIf(f.Pass, "the nodes could not be read within %v", runner.DefaultSettleTimeout)
}

// read counts the rows of each node and the acknowledged writes that it lacks.
func (f *federation) read(
	ctx context.Context, system cluster.System, nodes []cluster.NodeConfig, acked map[string]string,
) (missing int, err error) {
	for i, n := range nodes {
		contents, err := system.ReadAll(ctx, n, namespace)
		if err != nil {
			return missing, err
		}
		lacking, label := findMissing(acked, contents.Rows), nodeLabel(i)
		f.Counts[label], f.MissingAcked[label], f.missing[label] = len(contents.Rows), len(lacking), lacking
		missing += len(lacking)
	}
	return missing, nil
}

// findMissing returns the keys of acknowledged writes that are not among the rows with their values, in order.
func findMissing(acked map[string]string, rows []cluster.Row) []string {
	missing := maps.Clone(acked)
	for _, row := range rows {
		if value, found := missing[row.Key]; found && value == row.Value {
			delete(missing, row.Key)
		}
	}
	return slices.Sorted(maps.Keys(missing))
}

// probe writes with one peer down, and with both.
func (f *federation) probe(ctx context.Context, system cluster.System, nodes lab.Cluster) {
	all := nodes.Nodes()
	for _, p := range []struct {
		down int
		code *string
		want string
		what string
	}{
		{2, &f.OnePeerDown, "201", "one peer down"},
		{1, &f.BothDown, "503", "both peers down"},
	} {
		if err := all[p.down].Kill(ctx); err != nil {
			f.add(metrics.Error, err.Error())
			return
		}
		w := system.Write(ctx, all[0].Config(), cluster.Write{Namespace: namespace + "-probe", Key: p.what, Value: p.what})
		*p.code = strconv.Itoa(w.Code)
		f.failIf(*p.code != p.want, "with %s, a write was answered with %s, not %s", p.what, *p.code, p.want)
	}
}
