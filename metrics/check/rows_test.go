package check_test

import (
	"slices"
	"testing"

	"chaosctl/metrics/history"
)

// show adds a row to a read.
func show(h *history.History, stage history.Stage, node int, r history.Row) {
	o := at(h, stage, node)
	o.Rows = append(o.Rows, r)
}

// fail makes a write a refused one.
func fail(h *history.History, i int) {
	h.Operations[i].Outcome, h.Operations[i].Code = history.Refused, 400
}

func TestPhantom(t *testing.T) {
	checkCases(t, "phantom", map[string]testCase{
		"none":                 {want: passes()},
		"none, not guaranteed": {change: guaranteeNothing, want: passes()},
		"never written":        {change: func(h *history.History) { show(h, history.AtFinal, 1, history.Row{Key: "ghost"}) }, want: fails("ghost")},
		"seen once":            {base: killed, change: func(h *history.History) { show(h, history.AtFirst, 0, history.Row{Key: "ghost"}) }, want: fails("ghost")},
		"refused and present":  {change: func(h *history.History) { fail(h, 5) }, want: fails(key(5))},
		"refused and absent": {change: func(h *history.History) {
			fail(h, 5)
			lose(h, history.AtFinal, all, key(5))
			lose(h, history.AtSettleA, all, key(5))
		}, want: passes()},
		"refused value of a key with another value": {
			change: func(h *history.History) {
				refused := h.Operations[5]
				refused.Outcome, refused.Hash = history.Refused, "refused"
				h.Operations = append(h.Operations, refused)
				show(h, history.AtFinal, 1, history.Row{Key: key(5), Hash: "refused"})
			},
			want: fails(key(5)),
		},
		"corrupted value": {change: func(h *history.History) { at(h, history.AtFinal, 1).Rows[2].Hash = "x" }, want: passes()},
		"present before the first write": {
			change: func(h *history.History) {
				show(h, history.AtStart, 1, history.Row{Key: "old"})
				show(h, history.AtFinal, 1, history.Row{Key: "old"})
			},
			want: passes(),
		},
		"unread": {change: func(h *history.History) { unread(h, history.AtFinal, 1) }, want: inconclusive()},
	})
}

func TestCorrupted(t *testing.T) {
	checkCases(t, "corrupted", map[string]testCase{
		"none": {want: passes()},
		"truncated on one node": {
			change: func(h *history.History) {
				guaranteeNothing(h)
				at(h, history.AtFinal, 1).Rows[2].Hash = history.ContentHash("c1-")
			},
			want: fails(key(2)),
		},
		"truncated temporarily": {
			change: func(h *history.History) { at(h, history.AtSettleA, 1).Rows[5].Hash = history.ContentHash("c1-") },
			want:   fails(key(5)),
		},
		"value of another write": {
			change: func(h *history.History) { at(h, history.AtFinal, 1).Rows[2].Hash = h.Operations[3].Hash },
			want:   fails(key(2)),
		},
		"phantom": {change: func(h *history.History) { show(h, history.AtFinal, 1, history.Row{Key: "ghost"}) }, want: passes()},
		"unread":  {change: func(h *history.History) { unread(h, history.AtFinal, 1) }, want: inconclusive()},
	})
}

func TestDuplicate(t *testing.T) {
	drift := func(h *history.History) { at(h, history.AtFinal, 1).Rows[2].ID = "another" }
	checkCases(t, "duplicate", map[string]testCase{
		"none": {want: passes()},
		"twice on one node": {
			change: func(h *history.History) {
				guaranteeNothing(h)
				show(h, history.AtSettleA, 1, at(h, history.AtFinal, 1).Rows[2])
			},
			want: fails(key(2)),
		},
		"on two pages of a node that catches up": {
			change: func(h *history.History) {
				late := *at(h, history.AtSettleA, 1)
				late.Stage, late.Pages = history.DuringPoll, 2
				late.Rows = append(slices.Clone(late.Rows), history.Row{Key: key(2), ID: "later"})
				h.Observations = append(h.Observations, late)
			},
			want: passes(),
		},
		"different ids":                 {change: drift, want: fails(key(2))},
		"different ids, not guaranteed": {change: func(h *history.History) { guaranteeNothing(h); drift(h) }, want: notGating(fails(key(2)))},
		"unknown id":                    {change: func(h *history.History) { at(h, history.AtFinal, 1).Rows[2].ID = "" }, want: passes()},
		"different ids temporarily":     {change: func(h *history.History) { at(h, history.AtSettleA, 1).Rows[2].ID = "another" }, want: passes()},
		"unread":                        {change: func(h *history.History) { unread(h, history.AtFinal, 1) }, want: inconclusive()},
	})
}

func TestCorruptedFiles(t *testing.T) {
	files := func(damaged ...int) func(*history.History) {
		return func(h *history.History) {
			for node := range 3 {
				h.Integrity = append(h.Integrity, history.IntegrityCheck{Node: node, OK: true})
			}
			for _, node := range damaged {
				h.Integrity[node] = history.IntegrityCheck{Node: node, Detail: "row 7 missing from index"}
			}
		}
	}
	checkCases(t, "corrupted", map[string]testCase{
		"not checked": {want: passes()},
		"intact":      {change: files(), want: passes()},
		"damaged":     {change: files(1), want: fails()},
		"damaged and unread": {change: func(h *history.History) {
			files(1)(h)
			unread(h, history.AtFinal, 1)
		}, want: fails()},
		"damaged and truncated": {change: func(h *history.History) {
			files(0, 2)(h)
			at(h, history.AtFinal, 1).Rows[2].Hash = "x"
		}, want: fails(key(2))},
	})
}

// Nodes may need time to agree on the id of an overwritten key.
func TestDifferentIDsOfOverwrittenKeys(t *testing.T) {
	drift := func(h *history.History) {
		rows := at(h, history.AtFinal, 1).Rows
		rows[len(rows)-1].ID = "another"
	}
	checkCases(t, "duplicate", map[string]testCase{
		"none":             {base: overwritten, want: passes()},
		"within the limit": {base: overwritten, change: drift, want: inconclusive("k")},
		"after the limit":  {base: overwritten, change: func(h *history.History) { drift(h); h.Expectations.SettleLimit = 100 * ms }, want: fails("k")},
		"not guaranteed":   {base: overwritten, change: func(h *history.History) { guaranteeNothing(h); drift(h) }, want: notGating(inconclusive("k"))},
		"with another key": {base: overwritten, change: func(h *history.History) { drift(h); at(h, history.AtFinal, 1).Rows[2].ID = "x" }, want: fails(key(2), "k")},
		"not healed":       {base: overwritten, change: func(h *history.History) { drift(h); h.FaultWindows[0].Healed = history.Never }, want: notGating(inconclusive("k"))},
	})
}
