package jepsen

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/edn"
	"chaosctl/metrics/internal/linear"
)

// mismatchFlag marks a failed compare-and-set that proves that the register had another value. Jepsen ignores it.
const mismatchFlag = "mismatch?"

// The functions of a register.
const (
	fRead  = "read"
	fWrite = "write"
	fCAS   = "cas"
)

// access is an operation on a register.
type access struct {
	linear.Operation[int]
	outcome         history.Outcome
	raw             edn.Value // its :value, until it is known whether values have keys
	key             int       // its :key
	index, client   int
	line, valueLine int
}

// registers collects the operations of a history, and the evidence of its shape.
type registers struct {
	names
	all           []*access
	hasKeyField   bool
	needsPairs    bool  // a read begins as [KEY nil]
	hasOtherValue bool  // a value is not [KEY VALUE]
	hasBlankRead  bool  // a read begins without a key
	hasKeyedSwap  bool  // a :cas is [KEY [OLD NEW]], and KEY is no pair
	hasResult     bool  // an acknowledged read has a :value
	noResult      error // about the first one that has none
}

func checkRegisters(ctx context.Context, in io.Reader) (Result, error) {
	r := &registers{}
	count, err := readOperations(ctx, in, &r.names, r.add)
	if err != nil || !r.hasResult && r.noResult != nil {
		return Result{}, cmp.Or(err, r.noResult)
	}
	hasPairs := r.needsPairs || !r.hasOtherValue && (r.hasKeyedSwap || !r.hasBlankRead)
	result, err := r.judge(ctx, hasPairs)
	if err == nil && result.Verdict == metrics.Fail && !hasPairs && !r.hasOtherValue { // a failure must hold for both meanings
		e := event{line: result.Witnesses[0].Transactions[0].Line}
		if result, err = r.judge(ctx, true); err == nil && result.Verdict == metrics.Pass {
			return Result{}, e.errorf("the history is valid if its values are [KEY VALUE], and invalid if one register holds pairs: " +
				"begin each read with [KEY nil], or give each operation a :key")
		}
	}
	if result.Operations = count; result.IgnoredReads > 0 {
		result.Reason += fmt.Sprintf("; reads of nil match every value: %d ignored", result.IgnoredReads)
	}
	if !slices.ContainsFunc(r.all, func(a *access) bool { return a.outcome == history.OK || a.Kind == linear.Mismatch }) {
		result.Verdict, result.Reason = metrics.Inconclusive, "no operation was acknowledged"
	}
	return result, err
}

func (r *registers) add(o operation) (err error) {
	a := &access{outcome: o.outcome, index: o.index(), client: o.client, line: o.completion.line, valueLine: o.source().line}
	if a.Call, a.Return = int64(o.invocation.position), int64(o.completion.position); o.outcome == history.Unknown {
		a.Return = linear.Unbounded
	}
	switch f := o.invocation.Get("f"); f.Name() {
	case fRead:
		a.Kind = linear.Read
	case fWrite:
		a.Kind = linear.Write
	case fCAS:
		if a.Kind = linear.Swap; o.outcome == history.Refused && o.completion.isSet(mismatchFlag) {
			a.Kind = linear.Mismatch
		}
	default:
		return o.invocation.errorf("the :f of the model %s must be :read, :write or :cas, not %s", CASRegister, f.Brief())
	}
	key, err := o.agreed("key")
	if err == nil {
		a.key, err = r.number(o.invocation, key)
	}
	r.all, r.hasKeyField = append(r.all, a), r.hasKeyField || key.Kind != edn.Nil
	return cmp.Or(err, r.readValue(o, a), r.noteShape(o, a, key))
}

// agreed returns a field that the invocation has, or the acknowledgement, or both.
func (o operation) agreed(field string) (edn.Value, error) {
	before, after := o.invocation.Get(field), o.source().Get(field)
	if before.Kind == edn.Nil {
		return after, nil
	} else if after.Kind != edn.Nil && before.String() != after.String() {
		return before, o.completion.errorf("the operation ends with the :%s %s, but began with %s in line %d", field, after.Brief(), before.Brief(), o.invocation.line)
	}
	return before, nil
}

func (r *registers) readValue(o operation, a *access) (err error) {
	_, isPlanned := o.invocation.Lookup("value")
	value, hasValue := o.source().Lookup("value")
	switch a.raw = value; {
	case a.Kind != linear.Read && !isPlanned && !hasValue:
		return o.invocation.errorf("the operation has no :value")
	case a.Kind != linear.Read:
		a.raw, err = o.agreed("value")
	case o.outcome == history.OK && hasValue:
		r.hasResult = true
	case o.outcome == history.OK && r.noResult == nil: // some encoders leave out nil
		r.noResult = o.completion.errorf("no acknowledged read has a :value")
	}
	return err
}

// noteShape records whether the value can or must be [KEY VALUE].
func (r *registers) noteShape(o operation, a *access, key edn.Value) error {
	isPair := func(v edn.Value) bool {
		return v.IsVector(2) && (key.Kind == edn.Nil || key.String() == v.Items[0].String())
	}
	planned, fits := o.invocation.Get("value"), isPair(a.raw)
	switch a.Kind {
	case linear.Read:
		hasKey := isPair(planned) && planned.Items[1].Kind == edn.Nil && a.Call >= 0
		if hasKey && fits && planned.Items[0].String() != a.raw.Items[0].String() {
			return o.completion.errorf("the read ends with another key than it began with in line %d", o.invocation.line)
		}
		r.needsPairs, r.hasBlankRead, fits = r.needsPairs || hasKey, r.hasBlankRead || !isPair(planned), fits || a.raw.Kind == edn.Nil
	case linear.Swap, linear.Mismatch:
		fits = fits && a.raw.Items[1].IsVector(2)
		r.hasKeyedSwap = r.hasKeyedSwap || fits && a.raw.Items[0].Kind != edn.Nil && !a.raw.Items[0].IsVector(2)
	}
	r.hasOtherValue = r.hasOtherValue || !fits
	return nil
}

// parse sets the values of an access. It returns its key, and the value that it reads or writes.
func (r *registers) parse(a *access, hasPairs bool) (key int, value edn.Value, err error) {
	e, key, value := event{line: a.valueLine}, a.key, a.raw
	cut := func(first *int, rule string) {
		if err == nil && !value.IsVector(2) {
			err = e.errorf("%s, not %s", rule, value.Brief())
		} else if err == nil {
			*first, err = r.number(e, value.Items[0])
			value = value.Items[1]
		}
	}
	switch {
	case a.Kind == linear.Read && value.Kind == edn.Nil:
	case hasPairs:
		cut(&key, "the :value must be [KEY VALUE] like the others")
	case r.hasKeyField && key == nilNumber:
		err = e.errorf("the operation has no :key, but others have one")
	}
	if slices.ContainsFunc(a.raw.Items, isStep) || slices.ContainsFunc(value.Items, isStep) {
		err = e.errorf("the model %s has no transactions such as %s", CASRegister, a.raw.Brief())
	}
	if a.Kind == linear.Swap || a.Kind == linear.Mismatch {
		cut(&a.Expected, "the :value of :cas must be [OLD NEW]")
	}
	if err == nil {
		a.Value, err = r.number(e, value)
	}
	return key, value, err
}

func isStep(v edn.Value) bool {
	return v.IsVector(3) && slices.Contains([]string{"r", "w", "append", fRead, fWrite}, v.Items[0].Name())
}

// split returns the accesses that may have changed or shown the value of each key.
func (r *registers) split(hasPairs bool) (keys []int, byKey map[int][]*access, ignoredReads int, err error) {
	var misfit error
	byKey, writesCollection := map[int][]*access{}, false
	for _, a := range r.all {
		key, value, err := r.parse(a, hasPairs)
		isRead, isCollection := a.Kind == linear.Read, value.Kind >= edn.Vector
		switch writesCollection = writesCollection || isCollection && !isRead; {
		case err != nil:
			return nil, nil, 0, err
		case a.outcome == history.Refused && a.Kind != linear.Mismatch, isRead && a.outcome != history.OK:
			continue
		case isRead && value.Kind == edn.Nil: // as in Knossos
			ignoredReads++
			continue
		case isRead && isCollection && misfit == nil:
			misfit = event{line: a.line}.errorf("the history does not fit the model %s: a read returns %s, but no operation writes a collection", CASRegister, value.Brief())
		}
		if byKey[key] == nil {
			keys = append(keys, key)
		}
		byKey[key] = append(byKey[key], a)
	}
	if writesCollection {
		misfit = nil
	}
	return keys, byKey, ignoredReads, misfit
}

func (r *registers) judge(ctx context.Context, hasPairs bool) (Result, error) {
	keys, byKey, ignoredReads, err := r.split(hasPairs)
	if err != nil {
		return Result{}, err
	}
	operations, undecided := make([][]linear.Operation[int], len(keys)), 0
	for i, key := range keys {
		for _, a := range byKey[key] {
			operations[i] = append(operations[i], a.Operation)
		}
	}
	result := Result{Verdict: metrics.Pass, Reason: "the operations on each register are linearizable", IgnoredReads: ignoredReads}
	for i, found := range linear.Check(ctx, nilNumber, operations) {
		switch found.Verdict {
		case metrics.Fail:
			register := "the register"
			if hasPairs || r.hasKeyField {
				register = "key " + r.text(keys[i])
			}
			result.Verdict, result.Reason = metrics.Fail, "the operations on "+register+" are not linearizable"
			result.Witnesses = []metrics.Witness{r.explain(byKey[keys[i]][found.Operation], register)}
			return result, nil
		case metrics.Inconclusive:
			undecided++
			result.Verdict, result.Reason = found.Verdict, fmt.Sprintf("%s ended the search for an order on %d of %d registers", found.Limit, undecided, len(keys))
		}
	}
	return result, nil
}

func (n *names) explain(a *access, register string) metrics.Witness {
	step := fRead + " " + n.text(a.Value) // a write is always legal
	if a.Kind != linear.Read {
		step = fmt.Sprintf("cas from %s to %s", n.text(a.Expected), n.text(a.Value))
	}
	return metrics.Witness{
		Anomaly: "not-linearizable", Count: 1,
		Summary:      fmt.Sprintf("No order of the operations on %s up to line %d agrees with real time and explains their responses.", register, a.line),
		Transactions: []metrics.WitnessTransaction{{Index: a.index, Client: a.client, Outcome: a.outcome.String(), Line: a.line, Steps: []string{step}}},
	}
}
