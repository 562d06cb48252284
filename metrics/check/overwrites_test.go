package check_test

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// overwritten returns a passing cycle in which key k is written three times in sequence.
func overwritten() *history.History {
	h := healthy()
	h.Expectations.Workload = "upserts"
	for i, at := range []time.Duration{800 * ms, 810 * ms, 820 * ms} {
		op := acked(8+i, 0, at)
		op.Key, op.Hash = "k", values[i]
		h.Operations = append(h.Operations, op)
	}
	for i := range h.Observations {
		o := &h.Observations[i]
		if o.Stage == history.AtStart {
			continue
		}
		o.Began, o.Ended = o.Began+100*ms, o.Ended+100*ms
		o.Rows = append(o.Rows, history.Row{Key: "k", ID: "id-k", Hash: values[2]})
	}
	return h
}

var values = []string{"v0", "v1", "v2"}

// showValue changes the value of k on some nodes at a stage. An empty value removes k.
func showValue(h *history.History, stage history.Stage, value string, nodes ...int) {
	lose(h, stage, nodes, "k")
	for _, node := range nodes {
		if value != "" {
			show(h, stage, node, history.Row{Key: "k", ID: "id-k", Hash: value})
		}
	}
}

// refuseUpdate adds an update of k to its second value. It fails, maybe because a concurrent delete overtook it.
func refuseUpdate(h *history.History, notFound bool) {
	op := acked(11, 1, 830*ms)
	op.Key, op.Hash, op.Outcome, op.NotFound = "k", values[1], history.Refused, notFound
	h.Operations = append(h.Operations, op)
}

// deleted returns a passing cycle in which operation 8 deletes key 3.
func deleted() *history.History {
	h := healthy()
	h.Expectations.Workload = "deletes"
	op := acked(8, 0, 710*ms)
	op.Kind, op.Key, op.Hash = history.Delete, key(3), ""
	h.Operations = append(h.Operations, op)
	lose(h, history.AtSettleA, all, key(3))
	lose(h, history.AtFinal, all, key(3))
	return h
}

func TestHealthyWorkloadsPass(t *testing.T) {
	for name, h := range map[string]*history.History{
		"upserts": overwritten(), "deletes": deleted(), "namespaces": twoNamespaces(), "reads": withReads(),
	} {
		if verdict, findings := check.Evaluate(h); verdict != metrics.Pass {
			t.Errorf("%s: %v: %+v", name, verdict, findings)
		}
	}
}

func TestLostUpdate(t *testing.T) {
	old := func(nodes ...int) func(*history.History) {
		return func(h *history.History) { showValue(h, history.AtFinal, "v1", nodes...) }
	}
	checkCases(t, "lost_update", map[string]testCase{
		"last value":          {base: overwritten, want: passes()},
		"older value":         {base: overwritten, change: old(all...), want: fails("k")},
		"oldest value":        {base: overwritten, change: func(h *history.History) { showValue(h, history.AtFinal, "v0", all...) }, want: fails("k")},
		"not guaranteed":      {base: overwritten, change: func(h *history.History) { guaranteeNothing(h); old(all...)(h) }, want: notGating(fails("k"))},
		"older on one node":   {base: overwritten, change: old(1), want: passes()},
		"overtaken update":    {base: overwritten, change: func(h *history.History) { old(all...)(h); refuseUpdate(h, true) }, want: fails("k")},
		"no value":            {base: overwritten, change: func(h *history.History) { showValue(h, history.AtFinal, "", all...) }, want: passes()},
		"older, one unread":   {base: overwritten, change: func(h *history.History) { old(0, 1)(h); unread(h, history.AtFinal, 2) }, want: inconclusive("k")},
		"unread":              {base: overwritten, change: func(h *history.History) { unread(h, history.AtFinal, 2) }, want: inconclusive()},
		"concurrent writes":   {base: overwritten, change: func(h *history.History) { old(all...)(h); h.Operations[9].Returned = 820 * ms }, want: passes()},
		"unknown older write": {base: overwritten, change: func(h *history.History) { old(all...)(h); h.Operations[9].Outcome = history.Unknown }, want: passes()},
		"unknown last write": {base: overwritten, change: func(h *history.History) {
			old(all...)(h)
			h.Operations[10].Outcome = history.Unknown
		}, want: passes()},
		"deleted later": {base: overwritten, change: func(h *history.History) {
			old(all...)(h)
			d := acked(11, 0, 830*ms)
			d.Kind, d.Key, d.Hash = history.Delete, "k", ""
			h.Operations = append(h.Operations, d)
		}, want: notGating(inconclusive())},
		"no overwrites": {want: notGating(inconclusive())},
	})
}

func TestResurrected(t *testing.T) {
	restore := func(nodes ...int) func(*history.History) {
		return func(h *history.History) {
			for _, node := range nodes {
				show(h, history.AtFinal, node, history.Row{Key: key(3), ID: "id", Hash: h.Operations[3].Hash})
			}
		}
	}
	checkCases(t, "resurrected", map[string]testCase{
		"absent":              {base: deleted, want: passes()},
		"present":             {base: deleted, change: restore(all...), want: fails(key(3))},
		"present on one node": {base: deleted, change: restore(2), want: fails(key(3))},
		"not guaranteed":      {base: deleted, change: func(h *history.History) { guaranteeNothing(h); restore(1)(h) }, want: notGating(fails(key(3)))},
		"unread":              {base: deleted, change: func(h *history.History) { unread(h, history.AtFinal, 1) }, want: inconclusive()},
		"not acknowledged": {base: deleted, change: func(h *history.History) {
			restore(all...)(h)
			h.Operations[8].Outcome = history.Unknown
		}, want: notGating(inconclusive())},
		"concurrent write": {base: deleted, change: func(h *history.History) { restore(1)(h); h.Operations[3].Returned = 710 * ms }, want: passes()},
		"unknown write":    {base: deleted, change: func(h *history.History) { restore(1)(h); h.Operations[3].Outcome = history.Unknown }, want: passes()},
		"written again": {base: deleted, change: func(h *history.History) {
			again := acked(3, 0, 720*ms)
			h.Operations = append(h.Operations, again)
			restore(all...)(h)
		}, want: passes()},
		"no deletes": {want: notGating(inconclusive())},
	})
}

// A write that a delete may have undone need not exist. A write after the delete must.
func TestCheckersConsiderDeletes(t *testing.T) {
	for _, name := range []string{"acked_lost", "under_replicated", "convergence", "catches_up"} {
		after := func(h *history.History) { h.Operations[8].Invoked, h.Operations[8].Returned = 1*ms, 2*ms }
		checkCases(t, name, map[string]testCase{
			"deleted":                {base: deleted, want: passes()},
			"unknown delete":         {base: deleted, change: func(h *history.History) { h.Operations[8].Outcome = history.Unknown }, want: passes()},
			"unknown earlier delete": {base: deleted, change: func(h *history.History) { after(h); h.Operations[8].Outcome = history.Unknown }, want: passes()},
			"concurrent delete":      {base: deleted, change: func(h *history.History) { after(h); h.Operations[8].Returned = 70 * ms }, want: passes()},
		})
		for variant, change := range map[string]func(*history.History){
			"written after the delete": after,
			"delete failed":            func(h *history.History) { h.Operations[8].Outcome = history.Refused },
		} {
			h := deleted()
			change(h)
			f := checker(name).Evaluate(h)
			wanted := metrics.Fail
			if name == "under_replicated" { // a write without copies belongs to acked_lost
				wanted = metrics.Pass
			}
			if f.Verdict != wanted {
				t.Errorf("%s, %s: %v %s", name, variant, f.Verdict, f.Reason)
			}
		}
	}
}

func TestMonotonicReads(t *testing.T) {
	disappear := func(h *history.History) { lose(h, history.AtFinal, []int{1}, key(2)) }
	checkCases(t, "monotonic_reads", map[string]testCase{
		"unchanged":        {want: passes()},
		"unchanged, kill":  {base: killed, want: passes()},
		"disappeared":      {change: disappear, want: fails(key(2))},
		"not guaranteed":   {change: func(h *history.History) { guaranteeNothing(h); disappear(h) }, want: notGating(fails(key(2)))},
		"appeared":         {change: func(h *history.History) { lose(h, history.AtSettleA, all, key(2)) }, want: passes()},
		"never present":    {change: func(h *history.History) { disappear(h); lose(h, history.AtSettleA, all, key(2)) }, want: passes()},
		"concurrent reads": {change: func(h *history.History) { disappear(h); at(h, history.AtSettleA, 1).Ended = 901 * ms }, want: passes()},
		"several pages":    {change: func(h *history.History) { disappear(h); at(h, history.AtSettleA, 1).Pages = 2 }, want: passes()},
		"unread later":     {change: func(h *history.History) { unread(h, history.AtFinal, 1) }, want: passes()},
		"not acknowledged": {change: func(h *history.History) {
			lose(h, history.AtFinal, all, key(5))
		}, want: passes()},
		"deleted": {base: deleted, change: func(h *history.History) {
			for node := range 3 {
				show(h, history.AtSettleA, node, history.Row{Key: key(3), Hash: h.Operations[3].Hash})
			}
		}, want: passes()},
		"lost by the kill": {base: killed, change: func(h *history.History) {
			early := reading(history.DuringLoad, 0, 90*ms, h.Operations[:4]...)
			h.Observations = append(h.Observations, early)
			lose(h, history.AtFirst, []int{0}, key(1))
		}, want: notGating(fails(key(1)))},
		"lost after the kill": {base: killed, change: func(h *history.History) { lose(h, history.AtSettleB, []int{0}, key(1)) }, want: fails(key(1))},
		"older value":         {base: overwritten, change: func(h *history.History) { showValue(h, history.AtFinal, "v1", 1) }, want: fails("k")},
		"newer value":         {base: overwritten, change: func(h *history.History) { showValue(h, history.AtSettleA, "v1", 1) }, want: passes()},
		"overtaken update":    {base: overwritten, change: func(h *history.History) { showValue(h, history.AtFinal, "v1", 1); refuseUpdate(h, true) }, want: passes()},
		"refused update":      {base: overwritten, change: func(h *history.History) { showValue(h, history.AtFinal, "v1", 1); refuseUpdate(h, false) }, want: fails("k")},
		"value of a late write": {base: overwritten, change: func(h *history.History) {
			showValue(h, history.AtFinal, "v1", 1)
			h.Operations[9].Outcome = history.Unknown
		}, want: passes()},
		"read once": {change: func(h *history.History) {
			h.Observations = append(h.Observations[:3:3], h.Observations[6:]...)
		}, want: notGating(inconclusive())},
	})
}

func TestLateReplication(t *testing.T) {
	readWithout := func(node int, began time.Duration, keys ...int) func(*history.History) {
		return func(h *history.History) {
			o := reading(history.DuringPoll, node, began)
			for i, op := range h.Operations {
				if len(keys) == 0 || i != keys[0] {
					o.Rows = append(o.Rows, history.Row{Key: op.Key, ID: "id-" + op.Key, Hash: op.Hash})
				}
			}
			h.Observations = append(h.Observations, o)
		}
	}
	short := func(h *history.History) { h.Expectations.SettleLimit = 50 * ms }
	checkCases(t, "late_replication", map[string]testCase{
		"never missing":         {want: passes()},
		"within the limit":      {change: readWithout(1, 750*ms, 2), want: passes()},
		"late":                  {change: func(h *history.History) { short(h); readWithout(1, 750*ms, 2)(h) }, want: fails(key(2))},
		"late, not guaranteed":  {change: func(h *history.History) { guaranteeNothing(h); short(h); readWithout(1, 750*ms, 2)(h) }, want: notGating(fails(key(2)))},
		"during the fault":      {change: func(h *history.History) { short(h); readWithout(1, 590*ms, 2)(h) }, want: passes()},
		"soon after the write":  {change: func(h *history.History) { short(h); readWithout(1, 750*ms, 7)(h) }, want: passes()},
		"before it was written": {change: func(h *history.History) { short(h); readWithout(1, 650*ms, 7)(h) }, want: passes()},
		"missing at the end": {change: func(h *history.History) {
			short(h)
			readWithout(1, 750*ms, 2)(h)
			lose(h, history.AtFinal, []int{1}, key(2))
		}, want: passes()},
		"not healed": {change: func(h *history.History) {
			short(h)
			readWithout(1, 750*ms, 2)(h)
			h.FaultWindows[0].Healed = history.Never
		}, want: notGating(passes())},
		"soon after a restart": {base: killed, change: func(h *history.History) { short(h); readWithout(0, 440*ms, 6)(h) }, want: passes()},
		"long after a restart": {base: killed, change: func(h *history.History) {
			short(h)
			readWithout(0, 460*ms, 6)(h)
		}, want: fails(key(6))},
		"nothing acknowledged": {change: nothingAcked, want: notGating(inconclusive())},
	})
	h := healthy()
	readWithout(1, 750*ms, 2)(h)
	f := checker("late_replication").Evaluate(h)
	if f.Numbers["delayed"] != 1 || f.Numbers["longest_ms"] != 147 { // from the end of the heal
		t.Errorf("got %v", f.Numbers)
	}
}

func TestAssumptionsOfWorkloads(t *testing.T) {
	checkCases(t, "assumptions", map[string]testCase{
		"upserts":       {base: overwritten, want: passes()},
		"deletes":       {base: deleted, want: passes()},
		"namespaces":    {base: twoNamespaces, want: passes()},
		"reads":         {base: withReads, want: passes()},
		"not expected":  {base: overwritten, change: func(h *history.History) { h.Expectations.Workload = "inserts" }, want: inconclusive("k")},
		"a value twice": {base: overwritten, change: func(h *history.History) { h.Operations[10].Hash = values[0] }, want: inconclusive("k")},
		"second namespace not empty": {base: twoNamespaces, change: func(h *history.History) {
			atSecond(h, history.AtStart, 1).Rows = []history.Row{{Key: "old"}}
		}, want: inconclusive()},
		"second namespace not read": {base: twoNamespaces, change: func(h *history.History) {
			atSecond(h, history.AtFinal, 1).Error = "refused"
		}, want: inconclusive()},
		"begun before it was due": {change: func(h *history.History) { h.Operations[3].Scheduled = 99 * time.Second }, want: inconclusive()},
	})
}
