package timeline_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports/timeline"
)

// coordinationCase has an operation every 10 ms: a verb, a key or an owner, and a position or a token.
type coordinationCase struct {
	events []string
	want   []time.Duration
}

func coordinationCases() map[string]coordinationCase {
	return map[string]coordinationCase{
		"watch_phantoms":  {[]string{"write a", "get a 1", "get b 2"}, []time.Duration{30 * ms}},
		"watch_repeats":   {[]string{"write a", "get a 1", "get a 1"}, []time.Duration{20 * ms, 30 * ms}},
		"watch_agreement": {[]string{"write a 1", "get a 2"}, []time.Duration{10 * ms, 20 * ms}},
		"watch_order":     {[]string{"write a", "write b", "get b 2", "get a 1"}, []time.Duration{30 * ms, 40 * ms}},
		"watch_progress":  {[]string{"write a", "mark - 1", "get a 1"}, []time.Duration{20 * ms, 30 * ms}},
		"watch_gaps":      {[]string{"write a", "write b", "get b 2"}, []time.Duration{10 * ms, 30 * ms}},
		"lock_exclusion":  {[]string{"acquire a 1", "acquire b 2"}, []time.Duration{10 * ms, 20 * ms}},
		"lock_renewal":    {[]string{"acquire a 1", "renew a"}, []time.Duration{10 * ms, 20 * ms}},
		"lock_tokens":     {[]string{"acquire a 2", "release a 2", "acquire b 1"}, []time.Duration{10 * ms, 30 * ms}},
		"lock_expiry":     {[]string{"acquire a 1", "acquire b", "acquire c", "acquire d"}, []time.Duration{10 * ms, 40 * ms}},
	}
}

func (c coordinationCase) history(family string) *history.History {
	h := &history.History{Expectations: history.Expectations{Nodes: 1, Quorum: 1, Family: family, Control: true, MaxRecovery: 10 * ms}}
	start := new(int64(0))
	for i, text := range c.events {
		var verb, name string
		var number int64
		fmt.Sscan(text, &verb, &name, &number)
		at := time.Duration(10+10*i) * ms
		op := history.Operation{Index: i, Invoked: at, Sent: at, Returned: at, Outcome: history.OK}
		switch verb {
		case "write":
			op.Key = name
			op.Version = number
		case "get", "mark":
			e := history.WatchEvent{Position: number}
			if verb == "get" {
				e.Key = name
			}
			op.Kind = history.Read
			op.Data = history.WatchBatch{StartsAfter: start, Events: []history.WatchEvent{e}}.String()
			start = nil
		default:
			op.Data = history.LockEvent{Type: history.LockEventType(verb), Owner: name, TTLMS: 15, Token: &number}.String()
			if number == 0 {
				op.Outcome = history.Refused
				op.Mismatch = true
			}
		}
		h.Operations = append(h.Operations, op)
	}
	return h
}

func TestDecisiveEventsOfWatchesAndLocks(t *testing.T) {
	t.Parallel()
	for name, test := range coordinationCases() {
		checker, _ := check.Find(nil, name)
		l := explain(test.history(checker.Family), timeline.Options{})
		var got []time.Duration
		for _, e := range l.Events {
			if e.Decisive {
				got = append(got, time.Duration(e.At))
			}
		}
		if l.Checker != name || !slices.Equal(got, test.want) {
			t.Errorf("%s: %s has decisive events at %v, want %v", name, l.Checker, got, test.want)
		}
	}
}
