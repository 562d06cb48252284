package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
	"chaosctl/metrics/internal/model"
)

// rowKind says whether a node may show a value.
type rowKind uint8

const (
	possibleRow  rowKind = iota // a write may have left it
	phantomRow                  // the key was never written, or the write of the value was refused
	corruptedRow                // the key was written, but never with this value
)

func kindOf(n *model.Rows, value int32) rowKind {
	v := n.Values[value]
	key := n.Keys[v.Key]
	switch {
	case v.Possible, key.Preexisted && key.Writes == 0: // assumptions reports rows from before the first write
		return possibleRow
	case !key.Possible, v.Refused:
		return phantomRow
	}
	return corruptedRow
}

func phantomChecker() Checker {
	return Checker{
		Name:       "phantom",
		Definition: "No node shows a key that was never written, or a value whose write was refused.",
		Title:      "Data appears that was refused or never written",
		Signature:  "phantom data",
		Family:     history.Rows,
		Check:      modeled(perField(phantom)),
		Decisive:   Decisive{Rank: 120, Event: AtReadingOfNode, Note: "never written, or its write was refused"},
	}
}

// phantom accepts the value of an update that found no row, except at the end. If a concurrent delete removed the row, a node that
// does not know of the delete yet may show the update.
func phantom(n *model.Rows) metrics.Finding {
	phantoms, end := map[int32]struct{}{}, finalReads(n)
	for _, o := range slices.Concat(index.Distinct(allReads(n)), end.read) {
		for _, value := range n.Rows(o) {
			if kindOf(n, value) == phantomRow && (o.Stage == history.AtFinal || !n.Values[value].NotFound) {
				phantoms[n.Values[value].Key] = struct{}{}
			}
		}
	}
	if len(phantoms) > 0 {
		return fail(true, n.Names(phantoms), "%d keys appeared that were never written, or whose write was refused", len(phantoms))
	}
	return end.requireAll(pass(true))
}

func corruptedChecker() Checker {
	return Checker{
		Name:       "corrupted",
		Definition: "No node shows a value that was never written, and every checked database file is intact.",
		Title:      "A node has corrupted data",
		Signature:  "corrupted data",
		Family:     history.Rows,
		Check:      modeled(corrupted),
		Decisive:   Decisive{Rank: 90, Event: AtReadingOfNode, Evidence: Files, Note: "this value was never written"},
	}
}

func corrupted(x *model.Model) metrics.Finding {
	f := perField(corruptedValues)(x)
	var damaged []string
	for _, c := range x.Integrity {
		if !c.OK {
			damaged = append(damaged, fmt.Sprintf("the database file of %s failed its integrity check: %s", x.Roles.Label(c.Node), c.Detail))
		}
	}
	if len(damaged) > 0 {
		if f.Verdict == metrics.Fail {
			damaged = append([]string{f.Reason}, damaged...)
		}
		f.Verdict, f.Gating, f.Reason = metrics.Fail, true, strings.Join(damaged, "; ")
	}
	if len(x.Integrity) > 0 {
		f = withNumber(f, "files_checked", len(x.Integrity))
	}
	return f
}

func corruptedValues(n *model.Rows) metrics.Finding {
	keys, nodes := map[int32]struct{}{}, map[string]struct{}{}
	wrong := map[string]string{} // a hash of each key
	for _, o := range allReads(n) {
		for _, value := range n.Rows(o) {
			if kindOf(n, value) == corruptedRow {
				name := n.Keys[n.Values[value].Key].Name
				wrong[name] = cmp.Or(wrong[name], n.Values[value].Hash)
				keys[n.Values[value].Key] = struct{}{}
				nodes[sourceOf(n.Roles, o)] = struct{}{}
			}
		}
	}
	if len(keys) > 0 {
		names, example := n.Names(keys), ""
		for i := 0; i < min(len(names), metrics.MaxKeys) && example == ""; i++ {
			example = wrongValue(n.History, names[i], wrong[names[i]])
		}
		return fail(true, names, "%d keys have a value on %s that was never written%s",
			len(keys), strings.Join(slices.Sorted(maps.Keys(nodes)), ", "), example)
	}
	return finalReads(n).requireAll(pass(true))
}

// sourceOf names the node that a reading shows.
func sourceOf(roles history.Roles, o history.Observation) string {
	if o.Routed {
		return "a node that the driver chose"
	}
	return roles.Label(o.Node)
}

func duplicateChecker() Checker {
	return Checker{
		Name:       "duplicate",
		Definition: "A node has each key once, and all nodes agree on its id.",
		Title:      "A key exists twice",
		Signature:  "duplicate keys",
		Family:     history.Rows,
		Check:      modeled(perNamespace(duplicate)),
		Decisive:   Decisive{Rank: 110, Event: AtFirstReading, Note: "the key is there twice, or with different ids"},
	}
}

// duplicate always gates for a key that is twice on one node. Different ids on different nodes gate if the
// system guarantees convergence. Nodes may need time to agree on the id of a key that was written more than
// once.
func duplicate(n *model.Rows) metrics.Finding {
	if keys := repeatedKeys(n); len(keys) > 0 {
		return fail(true, keys, "%d keys are more than once on one node", len(keys))
	}
	end := finalReads(n)
	keys := keysWithSeveralIDs(n, end.read)
	isWrittenOnce := slices.ContainsFunc(keys, func(key string) bool { return n.Keys[n.KeyNumber(key)].Writes < 2 })
	gating := n.Model.MustAgree(end.Checkpoint) || isWrittenOnce && n.Expectations.Guarantees.Convergent
	switch {
	case len(keys) == 0:
		return end.requireAll(pass(true))
	case isWrittenOnce, isSettleLimitOver(n, end):
		return asDivergence(fail(gating, keys, "%d keys have different ids on different nodes", len(keys)))
	}
	return withKeys(inconclusive(gating, "%d keys that were written more than once had different ids on different nodes before the settle limit of %v",
		len(keys), n.Expectations.SettleLimit), keys)
}

func repeatedKeys(n *model.Rows) []string {
	repeated := map[int32]struct{}{}
	reads := slices.DeleteFunc(readsAfterStart(n.History), func(o history.Observation) bool {
		mayChange := o.Stage == history.DuringLoad || o.Stage == history.DuringPoll
		return mayChange && o.Pages > 1 // a row may move to a later page and be read twice
	})
	for _, o := range index.Distinct(reads) {
		values := n.Rows(o)
		seen := index.NewSet(len(n.Keys))
		for _, value := range values {
			key := n.Values[value].Key
			if seen.Has(key) {
				repeated[key] = struct{}{}
			}
			seen.Add(key)
		}
	}
	return n.Names(repeated)
}

// keysWithSeveralIDs ignores rows without an id.
func keysWithSeveralIDs(n *model.Rows, reads []history.Observation) []string {
	for _, o := range reads {
		n.Rows(o) // adds all keys to the index
	}
	ids := make([]string, len(n.Keys))
	different := map[int32]struct{}{}
	for _, o := range index.Distinct(reads) {
		for i, value := range n.Rows(o) {
			key, id := n.Values[value].Key, o.Rows[i].ID
			switch {
			case id == "":
			case ids[key] == "":
				ids[key] = id
			case ids[key] != id:
				different[key] = struct{}{}
			}
		}
	}
	return n.Names(different)
}

// isSettleLimitOver reports whether the final reads began after the settle limit, counted from the last
// disturbance and the last write.
func isSettleLimitOver(h *model.Rows, end clusterRead) bool {
	var lastWrite = history.Never
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind != history.Read {
			lastWrite = max(lastWrite, op.Returned)
		}
	}
	return !slices.ContainsFunc(end.read, func(o history.Observation) bool {
		since := max(h.Model.SyncsFrom(o.Node), lastWrite)
		return since == history.Unbounded || o.Began-since < h.Expectations.SettleLimit
	})
}

func resurrectedChecker() Checker {
	return Checker{
		Name:       "resurrected",
		Definition: "A deleted key that was not written again is on no node at the end.",
		Title:      "Deleted keys return",
		Signature:  "deleted data returns",
		Guarantee:  "converges",
		Family:     history.Rows,
		Check:      modeled(perField(afterEachRound(resurrected))),
		Decisive:   Decisive{Rank: 190, Event: AtReadingOfNode, Contradicts: Acked, Note: "deleted, but still or again on a node"},
	}
}

// resurrected looks for values whose writes had all been acknowledged before the delete began. A concurrent or later write, or one
// with an unknown outcome, explains a row. A delete that no node has is lost, which breaks durability.
func resurrected(n *model.Rows, end clusterRead) metrics.Finding {
	floors, deletes := n.Floors(end.At, isKind(history.Delete))
	if deletes == 0 {
		return NotTested("no delete was acknowledged")
	}
	if keys := keysWith(n, n.Best(end.read, floors), model.Older); len(keys) > 0 {
		if f := end.lost(n.Model, keys, "%d of %d deleted keys are on every node", len(keys), floors.Keys()); isViolation(f) {
			f.Guarantee = "durable"
			return f
		}
	}
	var keys []string
	for _, o := range end.read {
		keys = append(keys, keysWith(n, n.Compare(o, floors), model.Older)...)
	}
	gating := n.Model.MustAgree(end.Checkpoint) && n.Model.MustShow(end.Checkpoint)
	if slices.SortFunc(keys, index.CompareKeys); len(keys) > 0 {
		keys = slices.Compact(keys)
		return inTime(n.Model, end.Checkpoint, fail(gating, keys, "%d of %d deleted keys are on a node at the end", len(keys), floors.Keys()))
	}
	return withNumber(end.requireAll(pass(gating)), "deleted", floors.Keys())
}
