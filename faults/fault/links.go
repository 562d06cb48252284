package fault

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Links lists the links between some nodes and all others. The direction is "in", "out" or "both", seen from those nodes.
func (t Target) Links(nodes []int, direction string) []lab.Link {
	var links []lab.Link
	for _, inside := range nodes {
		for outside := range t.Nodes {
			if slices.Contains(nodes, outside) {
				continue
			}
			if direction != "in" {
				links = append(links, lab.Link{From: inside, To: outside})
			}
			if direction != "out" {
				links = append(links, lab.Link{From: outside, To: inside})
			}
		}
	}
	return links
}

// Cut drops every packet on links of the nodes. After Heal, the evidence has the number of packets, and the nodes that were
// separated. It needs lab.Links.
func (t Target) Cut(ctx context.Context, nodes []int, links []lab.Link) (Injection, error) {
	if t.Network == nil {
		return nil, sharedNetwork(noSingleLinks)
	}
	e := linkEffect{action: "dropped"}
	if t.ports.IsAll() {
		e.groups = groups(links, len(t.Nodes))
	}
	return t.impair(ctx, nodes, links, e, t.Network.Cut)
}

// Impair is Cut for any other change of links, which separates no nodes. The action, such as "delayed", says what happens to
// the packets.
func (t Target) Impair(
	ctx context.Context, nodes []int, links []lab.Link, action string, start func(context.Context, []lab.Link) (lab.Impairment, error),
) (Injection, error) {
	return t.impair(ctx, nodes, links, linkEffect{action: action}, start)
}

const noSingleLinks = "single links cannot be changed"

func sharedNetwork(consequence string) error {
	return &UnsupportedError{
		Reason: "the nodes share one network namespace, in which " + consequence,
		Remedy: "give each node a network namespace of its own",
	}
}

// linkEffect is an active change of links.
type linkEffect struct {
	action     string
	groups     [][]int // nodes that reach only each other
	impairment lab.Impairment
	before     uint64 // packets affected right after the start
}

func (t Target) impair(
	ctx context.Context, nodes []int, links []lab.Link, e linkEffect, start func(context.Context, []lab.Link) (lab.Impairment, error),
) (_ Injection, err error) {
	if e.impairment, err = start(ctx, links); err != nil {
		return nil, fmt.Errorf("change the links of nodes %v: %w", nodes, err)
	}
	if e.before, err = e.impairment.Packets(ctx); err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, t.Abort(ctx, nodes, fmt.Errorf("count %s packets: %w", e.action, err), e.heal)
	}
	return t.Active(history.FaultWindow{
		Nodes:  nodes,
		Facts:  map[string]int64{"links": int64(len(links)), "packets_" + e.action + "_before": toInt64(e.before)},
		Reason: e.action + " packets are counted after the heal",
	}, func(ctx context.Context, w *history.FaultWindow) error {
		if err := e.heal(ctx); err != nil {
			return err
		}
		e.evaluate(ctx, w, t)
		return nil
	}), nil
}

func (e linkEffect) heal(ctx context.Context) error {
	if err := e.impairment.Heal(ctx); err != nil {
		return fmt.Errorf("heal the links: %w", err)
	}
	return nil
}

// evaluate decides by the packet counter whether the fault had an effect. Nodes count as
// separated only then, because an acknowledgement that needed another node counts against the system.
func (e linkEffect) evaluate(ctx context.Context, w *history.FaultWindow, t Target) {
	after, err := e.impairment.Packets(ctx)
	if err != nil {
		w.Reason = fmt.Sprintf("cannot count %s packets: %v", e.action, err)
		return
	}
	w.Facts["packets_"+e.action+"_after"] = toInt64(after)
	if after < e.before {
		w.Reason = fmt.Sprintf("the counter of %s packets went back from %d to %d", e.action, e.before, after)
		return
	}
	affected := after - e.before
	w.Facts["packets_"+e.action] = toInt64(affected)
	if meter, ok := e.impairment.(lab.Meter); ok {
		maps.Copy(w.Facts, meter.Facts())
	}
	if affected == 0 {
		w.Reason = fmt.Sprintf("no packet was %s: the nodes sent too little over these links", e.action)
		if !t.ports.IsAll() {
			w.Reason += fmt.Sprintf(", or do not use port %v", t.ports)
		} else if t.fault.choosesAtRandom() {
			w.Facts[IdleChoice] = 1
		}
		return
	}
	w.Effective, w.Reason, w.Groups = true, "", e.groups
	for _, g := range e.groups {
		if len(g) == 1 {
			w.Isolated = append(w.Isolated, g[0])
		}
	}
}

// IdleChoice is the fact of a fault without effect whose random choice fell on unused links. The cycle is then tried again.
const IdleChoice = "idle_choice"

func (f Fault) choosesAtRandom() bool {
	return slices.ContainsFunc(f.nodes, func(p nodeParam) bool { return slices.Contains([]string{anyNode, anyPeer, minority}, f.values[p.name]) })
}

func toInt64(n uint64) int64 { return int64(min(n, math.MaxInt64)) }

// groups divides the nodes into groups that reach only each other if the links are cut. It returns nil if all nodes can still exchange
// messages in some direction, perhaps through others.
func groups(cut []lab.Link, nodes int) [][]int {
	isCut := each.Set(cut)
	var groups [][]int
	for node := range nodes {
		joined := []int{node}
		for i := 0; i < len(groups); {
			if slices.ContainsFunc(groups[i], func(other int) bool {
				return !isCut[lab.Link{From: node, To: other}] || !isCut[lab.Link{From: other, To: node}]
			}) {
				joined = append(groups[i], joined...)
				groups = slices.Delete(groups, i, i+1)
				continue
			}
			i++
		}
		groups = append(groups, joined)
	}
	if len(groups) == 1 {
		return nil
	}
	for _, g := range groups {
		slices.Sort(g)
	}
	slices.SortFunc(groups, slices.Compare)
	return groups
}
