package jepsen_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/metrics/jepsen"
)

// events expands lines of the form "PROCESS TYPE F VALUE".
func events(lines ...string) string {
	var text strings.Builder
	for _, line := range lines {
		part := strings.SplitN(line, " ", 4)
		fmt.Fprintf(&text, "{:process %s, :type :%s, :f :%s, :value %s}\n", part[0], part[1], part[2], part[3])
	}
	return text.String()
}

func writeSkew() string {
	return events("0 invoke txn [[:r :x nil] [:append :y 1]]", ":nemesis info start #{:n1}", "1 invoke txn [[:r :y nil] [:append :x 1]]",
		"0 ok txn [[:r :x nil] [:append :y 1]]", "1 ok txn [[:r :y []] [:append :x 1]]")
}

func TestVerdicts(t *testing.T) {
	t.Parallel()
	const lists, register = jepsen.ListAppend, jepsen.CASRegister
	written := events("0 invoke write 1", "0 ok write 1")
	for _, test := range []struct {
		model      jepsen.Model
		text, want string
	}{
		{lists, writeSkew(), "fail T3 comes before T4: T3 read key :x as [], without the 1 that T4 appended."},
		{lists, "[" + strings.ReplaceAll(writeSkew(), "{:process", "#jepsen.history.Op{:process") + "]", "fail G2-item"},
		{lists, `{"type":"fail","value":[["append","k",1]]} {"type":"ok","value":[["r","k",[1]]]}`, "fail G1a"},
		{lists, events("0 invoke txn [[:append 1 1]]", "0 info txn nil", "1 invoke txn [[:append 1 2]]", "2 invoke txn [[:r 1 nil]]", "2 ok txn [[:r 1 [2 1]]]"), "pass"},
		{lists, events("0 invoke txn [[:append 1 1]]", "0 fail txn nil"), "inconclusive"},
		{register, written + events("1 invoke read nil", "1 ok read 1", "1 invoke read nil", "1 ok read nil"), "pass"},
		{register, written + events("1 invoke read nil", "1 ok read 2", "1 invoke read nil", "1 ok read 1"), "fail up to line 4"},
		{register, written + events("0 invoke cas [1 2]", "0 info cas nil", "1 invoke read nil", "1 ok read 1", "1 invoke read nil", "1 ok read 2"), "pass"},
		{register, written + events("0 invoke cas [1 2]", "0 fail cas [1 2]", "1 invoke read nil", "1 ok read 2"), "fail"},
		{register, written + events("0 invoke cas [3 2]", "0 ok cas [3 2]"), "fail cas from 3 to 2"},
		{register, events("0 invoke write [:a 1]", "0 ok write [:a 1]", "0 invoke cas [:a [1 2]]", "0 ok cas [:a [1 2]]"), "pass"},
		{register, events("0 invoke write [:a 1]", "0 ok write [:a 1]", "0 invoke read [:b nil]", "0 ok read [:b 1]"), "fail key :b"},
	} {
		result, err := jepsen.Check(t.Context(), strings.NewReader(test.text), test.model, "")
		verdict, detail, _ := strings.Cut(test.want, " ")
		if err != nil || result.Verdict.String() != verdict || !strings.Contains(fmt.Sprint(result), detail) {
			t.Errorf("%s: got %v, %v, want %s", test.text, result, err, test.want)
		}
	}
}

func TestDamagedHistories(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		model      jepsen.Model
		text, want string
	}{
		{jepsen.ListAppend, "", "line 1: the file ends without an operation"},
		{jepsen.ListAppend, "\n{:a 1}", "line 2: the :type"},
		{jepsen.ListAppend, writeSkew()[:100], "line 2: the file ends"},
		{jepsen.ListAppend, events("0 invoke write 1", "0 ok write 1"), "line 2: the :value of the model list-append"},
		{jepsen.ListAppend, events("0 ok txn [[:w 1 1]]"), "line 1: a step"},
		{jepsen.ListAppend, events("0 ok txn [[:r 1 [1x]]]"), "line 1: 1x is not a number"},
		{jepsen.ListAppend, events("0 invoke txn []", "0 invoke txn []"), "line 2: process 0 begins"},
		{jepsen.ListAppend, events("0 invoke txn []", "1 ok txn []"), "line 2: process 1 ends"},
		{jepsen.ListAppend, events("1 ok txn []", "0 invoke txn []"), "line 1: process 1 ends"},
		{jepsen.ListAppend, events("0 invoke txn [[:append 1 1]]", "0 ok txn [[:append 1 2]]"), "line 2: the transaction has other steps"},
		{jepsen.ListAppend, events("0 ok txn [[:append 1 1]]", "0 ok txn [[:append 1 1]]"), "line 2: T0 and T1 both append"},
		{jepsen.CASRegister, writeSkew(), "line 1: the :f of the model cas-register"},
		{jepsen.CASRegister, events("0 invoke cas 1"), "line 1: the :value of :cas"},
		{jepsen.CASRegister, events("0 invoke write 1", "0 ok read 1"), "line 2: the operation ends as :read"},
	} {
		if _, err := jepsen.Check(t.Context(), strings.NewReader(test.text), test.model, ""); err == nil || !strings.HasPrefix(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %s", test.text, err, test.want)
		}
	}
}

func TestTimeLimitIsInconclusive(t *testing.T) {
	t.Parallel()
	var begin, end []string // all orders of 40 writes have to be excluded
	for i := range 40 {
		begin, end = append(begin, fmt.Sprintf("%d invoke write %d", i, i)), append(end, fmt.Sprintf("%d ok write %d", i, i))
		begin, end = append(begin, fmt.Sprintf("%d invoke read nil", 40+i)), append(end, fmt.Sprintf("%d ok read %d", 40+i, i))
	}
	text := events(slices.Concat(begin, end, []string{"0 invoke read nil", "0 ok read 99", "0 invoke cas [98 1]", "0 fail cas [98 1] :mismatch? true"})...)
	for _, limit := range []time.Duration{0, 50 * time.Millisecond} {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		result, err := jepsen.Check(ctx, strings.NewReader(text), jepsen.CASRegister, "")
		if cancel(); err != nil || result.Verdict != metrics.Inconclusive {
			t.Errorf("limit %v: got %v, %v", limit, result, err)
		}
	}
}

func randomOperation(r *rand.Rand, index int) history.Operation {
	op := history.Operation{Index: index, Process: index, Invoked: time.Duration(2*index + r.IntN(3)), Outcome: history.OK}
	if op.Returned = op.Invoked + time.Duration(r.IntN(3)); r.IntN(4) == 0 {
		op.Outcome = history.Outcome(r.IntN(3))
	}
	return op
}

func randomRows(r *rand.Rand) *history.History {
	h := &history.History{Expectations: history.Expectations{Guarantees: history.Guarantees{Linearizable: true}}}
	for i := range 4 {
		op := randomOperation(r, i)
		op.Key, op.Kind, op.Hash = "k", history.OpKind(r.IntN(3)), []string{"a", "b"}[r.IntN(2)]
		switch {
		case i == 0:
			op.Kind = history.Write
		case i == 3:
			op.Kind, op.Outcome = history.Read, history.OK
		case op.Kind == history.Delete, op.Kind == history.Read && r.IntN(2) == 0:
			op.Hash = ""
		case op.Kind == history.Write && r.IntN(2) == 0:
			op.Expected, op.Mismatch = "a", op.Outcome == history.Refused
		}
		h.Operations = append(h.Operations, op)
	}
	return h
}

func randomTransactions(r *rand.Rand) *history.History {
	h := &history.History{Expectations: history.Expectations{Family: history.Transactions, Isolation: history.StrictSerializable}}
	for i := range 4 {
		op := randomOperation(r, i)
		op.Data = history.FormatSteps([]history.Step{{Value: i + 1}})
		if i >= 2 {
			op.Outcome, op.Data = history.OK, history.FormatSteps([]history.Step{{IsRead: true, List: []int{1, 2}[:1+r.IntN(2)]}})
		}
		h.Operations = append(h.Operations, op)
	}
	return h
}

func TestExportIsReadBackWithItsVerdict(t *testing.T) {
	t.Parallel()
	for name, generate := range map[string]func(*rand.Rand) *history.History{"linearizable": randomRows, "isolation": randomTransactions} {
		checker, _ := check.Find(nil, name)
		seen := map[metrics.Verdict]int{}
		for seed := range uint64(400) {
			r := rand.New(rand.NewPCG(seed, 1))
			var text bytes.Buffer
			var verdicts []metrics.Verdict
			w := jepsen.NewWriter(&text)
			for range 1 + r.IntN(2) {
				h := generate(r)
				if verdicts = append(verdicts, checker.Evaluate(h).Verdict); w.Write(h) != nil {
					t.Fatal("it was not written")
				}
			}
			result, err := jepsen.Check(t.Context(), strings.NewReader(text.String()), w.Model(), history.StrictSerializable)
			if seen[result.Verdict]++; err != nil || result.Verdict != metrics.Merge(verdicts...) {
				t.Fatalf("%s, seed %d: got %v, %v, want %v:\n%s", name, seed, result, err, verdicts, &text)
			}
		}
		if seen[metrics.Pass] < 20 || seen[metrics.Fail] < 20 {
			t.Errorf("%s: too few cases of a verdict: %v", name, seen)
		}
	}
}

func TestExportShowsALostRow(t *testing.T) {
	t.Parallel()
	h := &history.History{
		Operations:   []history.Operation{{Key: "k", Hash: "a", Returned: 1, Outcome: history.OK}},
		Observations: []history.Observation{{Stage: history.AtFinal, Began: 2, Ended: 3}},
	}
	var text bytes.Buffer
	if err := jepsen.NewWriter(&text).Write(h); err != nil {
		t.Fatal(err)
	}
	if result, err := jepsen.Check(t.Context(), &text, jepsen.CASRegister, ""); err != nil || result.Verdict != metrics.Fail {
		t.Errorf("got %v, %v", result, err)
	}
}

func FuzzCheck(f *testing.F) {
	f.Add(writeSkew())
	f.Add(events("0 invoke write [:a 1]", "0 ok write [:a 1]", "0 invoke cas [:a [2 2]]", "0 ok cas [:a [2 2]]"))
	f.Add(events("0 ok txn [[:append 1 1] [:append 1 2] [:r 2 [1]]]", "1 info txn [[:append 2 1] [:append 1 3]]", "2 ok txn [[:r 1 [1 2 3]]]"))
	f.Fuzz(func(t *testing.T, text string) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for _, model := range []jepsen.Model{jepsen.ListAppend, jepsen.CASRegister} {
			result, err := jepsen.Check(ctx, strings.NewReader(text), model, "")
			if err == nil && result.Verdict == metrics.Fail && len(result.Witnesses) == 0 {
				t.Errorf("a failure without a witness: %v", result)
			}
		}
	})
}
