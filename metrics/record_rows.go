package metrics

import (
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// measureRows sets the fields that compare the rows of nodes.
func (r *Record) measureRows(x *model.Model) {
	convergence := x.Convergence(x.Last(history.AtSettleA), false)
	r.ConvergenceBound, r.Sharded = convergence.Bound(), !x.HasFullCopies()
	for _, n := range x.Namespaces() {
		acked := n.Required
		if x.HasLostAllCopies() { // the writes were the test of whether nodes refuse their damaged files
			acked = n.MustSurvive()
		}
		for _, op := range acked {
			r.Acked += countIf(!op.Probe)
		}
	}
	r.ConvergeMS, r.ExtraUnacked, r.FinalCounts = convergeTimes(x), extraUnacked(x), finalCounts(x)
	r.countRows(x)
	for _, node := range convergence.Nodes {
		r.LiveNodes = append(r.LiveNodes, history.NodeName(node))
	}
	for node, missing := range convergence.Missing {
		r.MissingAcked[history.NodeName(node)] = len(missing)
	}
}

// countRows sets the row counts of the nodes after the first settling.
func (r *Record) countRows(x *model.Model) {
	first := []**int{&r.CountNode0, &r.CountNode1, &r.CountNode2}
	for node, count := range first {
		*count = settledRows(x, node, plannedRows)
	}
	if x.Expectations.Nodes != len(first) || r.Probes != nil && r.Probes.Writes > 0 {
		for node := range x.Expectations.Nodes {
			r.Counts = append(r.Counts, settledRows(x, node, func(_ *model.Rows, o history.Observation) int { return len(o.Rows) }))
		}
	}
}

// settledRows counts over all namespaces. It returns nil if the node was not read in full.
func settledRows(x *model.Model, node int, count func(*model.Rows, history.Observation) int) *int {
	total, read, unread := 0, false, false
	for _, n := range x.Namespaces() {
		for _, o := range n.LastObservationsAt(history.AtSettleA) {
			if o.Node == node {
				total += count(n, o)
				read, unread = true, unread || !o.Readable()
			}
		}
	}
	if !read || unread {
		return nil
	}
	return &total
}

// extraUnacked counts, for each live node that was read, the keys without an acknowledged write.
func extraUnacked(x *model.Model) map[string]int {
	extra := map[string]int{}
	for _, n := range x.Namespaces() {
		for _, o := range n.LastObservationsAt(history.AtSettleA) {
			if !o.Readable() {
				continue
			}
			values := n.Rows(o)
			keys := map[int32]struct{}{}
			for _, value := range values {
				if key := n.Values[value].Key; !n.Keys[key].Acked {
					keys[key] = struct{}{}
				}
			}
			extra[history.NodeName(o.Node)] += len(keys)
		}
	}
	return extra
}

// finalCounts counts the rows of each node that serves at the end, over all namespaces.
func finalCounts(x *model.Model) []NodeCount {
	serving := x.Serving()
	counts := make([]NodeCount, len(serving))
	for i, node := range serving {
		c := NodeCount{Node: history.NodeName(node)}
		total := 0
		for _, n := range x.Namespaces() {
			problem := "not read at the end of the cycle"
			for _, o := range n.LastObservationsAt(history.AtFinal) {
				if o.Node == node {
					total += plannedRows(n, o)
					c.Pages += o.Pages
					c.PageSize = o.PageSize
					problem = o.Error
				}
			}
			if problem != "" && c.Error == nil {
				c.Error = &problem
			}
		}
		if c.Error == nil {
			c.Rows = &total
		}
		counts[i] = c
	}
	return counts
}

// plannedRows counts the rows of a reading without those of probes, so that the count can be compared with the planned writes.
func plannedRows(n *model.Rows, o history.Observation) int {
	probes, count := n.ProbeKeys(), 0
	for _, row := range o.Rows {
		count += countIf(!probes[row.Key])
	}
	return count
}
