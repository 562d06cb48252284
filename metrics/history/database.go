package history

import (
	"slices"
	"time"
)

// Database compares what operations have left in the state of an application under a fault with what undisturbed ones leave. It has the names of
// tables and columns, and no values.
type Database struct {
	// IsGuaranteed is set if each difference fails the cycle, as with all_or_nothing in a description.
	IsGuaranteed bool `json:"guaranteed,omitempty"`
	// IsJudged is set if the effects name their Damage, which fails the cycle in any case.
	IsJudged bool `json:"judged,omitempty"`
	// Except has the patterns of the description for the places that may differ.
	Except []string `json:"except,omitempty"`
	// Compared counts the rounds that have a result. Effects has those of them that have differed.
	Compared int       `json:"compared"`
	Effects  []Effect  `json:"effects,omitempty"`
	LeftOut  []LeftOut `json:"left_out,omitempty"`
	// Unlearned has the operations that were not acknowledged often enough to learn their changes.
	Unlearned []string `json:"unlearned,omitempty"`
	// Unread has the roles with data that operations have written to, and that no source follows.
	Unread []string `json:"unread,omitempty"`
	// Unproven lists the damage that the service could still have repaired when the search ended.
	Unproven []Effect `json:"unproven,omitempty"`
	// HasRepaired is set if the service has repaired some damage within the recovery limit.
	HasRepaired bool `json:"repaired,omitempty"`
	// Problem says why the database could not be compared.
	Problem string `json:"problem,omitempty"`
	// SpoiledFrom is the start of a retry that only the comparison has asked for, if an invariant did not hold after it.
	SpoiledFrom time.Duration `json:"spoiled_from,omitempty"`
}

// Failing returns the effects that fail the cycle, without the places that are left out.
func (d *Database) Failing() (all []Effect) {
	for _, stored := range d.Effects {
		if e := stored.Without(d.LeftOut); e.Kind() != "" && (d.IsGuaranteed || len(e.Damage) > 0) {
			all = append(all, e)
		}
	}
	return all
}

// Effect is what one attempt of an operation has left in the database, once the workers have had their time.
type Effect struct {
	Window         string        `json:"window"`    // the ID of its fault
	Operation      string        `json:"operation"` // its name
	Index          int           `json:"index"`     // of the attempt in Operations
	IsAcknowledged bool          `json:"acknowledged"`
	Ended          time.Duration `json:"ended"` // the last reading
	Parts          []Part        `json:"parts"`
	// Retry is the result if the same user has tried again, after which the database still had a part: RetryOK or RetryFailed.
	Retry string `json:"retry,omitempty"`
	// Surplus is set if the retry has completed the operation. It lists the places where the first attempt has left extra data.
	Surplus []Place `json:"surplus,omitempty"`
	// Damage has the places whose difference is not harmless, as that in a log or an unused leftover would be.
	Damage []Place `json:"damage,omitempty"`
	// Race is set if the parts are those of two steps, compared with their serial orders. IsAcknowledged is then about both.
	Race *Race `json:"race,omitempty"`
}

// The values of Effect.Retry.
const (
	RetryOK     = "ok"
	RetryFailed = "failed"
)

// Place is a table, or one of its columns.
type Place struct {
	Table  string `json:"table"`
	Column string `json:"column,omitempty"`
}

func (p Place) String() string {
	if p.Column == "" {
		return p.Table
	}
	return p.Table + "." + p.Column
}

// Part is one of the changes of an undisturbed operation. Without a column, it adds or removes rows.
type Part struct {
	Place

	State PartState `json:"state"`
}

// PartState says how much of a Part the database has.
type PartState string

// The states of a part.
const (
	PartMissing PartState = "missing"
	PartBegun   PartState = "begun" // such as one of three rows
	PartLower   PartState = "lower" // the new rows are there, with a lower number than usual
	PartDone    PartState = "done"
	PartTwice   PartState = "twice"

	PartWrong     PartState = "wrong"     // It has another value than usual, and no lower one.
	PartRepeated  PartState = "repeated"  // a race has stored a value twice where a serial order stores different ones
	PartContested PartState = "contested" // it was changed by two steps that were both acknowledged, although each serial order refuses one
)

// LeftOut is a place that is not compared.
type LeftOut struct {
	Place

	Operation string `json:"operation,omitempty"` // empty for all
	// IsLarge means that it has too many rows. Otherwise its undisturbed changes vary.
	IsLarge bool `json:"large,omitempty"`
}

// Covers reports whether it leaves out a place for an operation.
func (l LeftOut) Covers(operation string, p Place) bool {
	return l.Table == p.Table && (l.Column == "" || l.Column == p.Column) && (l.Operation == "" || l.Operation == operation)
}

// EffectKind names a difference from an undisturbed operation.
type EffectKind string

// The kinds of effects.
const (
	Incomplete EffectKind = "acknowledged, but incomplete"
	DoneTwice  EffectKind = "done twice"
	HalfDone   EffectKind = "half done"
	Excessive  EffectKind = "stored with a surplus"
	Duplicated EffectKind = "stored with a duplicate value"
	Incorrect  EffectKind = "stored with a wrong value"
	Contested  EffectKind = "acknowledged despite a conflict"
)

// Kind returns "" if the attempt has done everything, or if it has failed and done nothing.
func (e Effect) Kind() EffectKind {
	isShort := len(e.Lacking()) > 0
	switch {
	case len(e.Places(PartContested)) > 0:
		return Contested
	case len(e.Places(PartTwice)) > 0 && e.Race != nil && !e.IsAcknowledged:
		return HalfDone
	case len(e.Places(PartTwice)) > 0 && e.Race != nil && !e.Race.IsTwice():
		return Excessive
	case len(e.Places(PartTwice)) > 0:
		return DoneTwice
	case len(e.Places(PartRepeated)) > 0:
		return Duplicated
	case isShort && (e.IsAcknowledged || e.Race != nil):
		return Incomplete
	case isShort && len(e.Places(PartDone, PartBegun)) > 0:
		return HalfDone
	case len(e.Places(PartWrong)) > 0:
		return Incorrect
	}
	return ""
}

// Without returns the effect without some places.
func (e Effect) Without(leftOut []LeftOut) Effect {
	isLeftOut := func(p Place) bool {
		return slices.ContainsFunc(leftOut, func(l LeftOut) bool { return l.Covers(e.Operation, p) })
	}
	hadSurplus := len(e.Surplus) > 0
	e.Surplus = slices.DeleteFunc(slices.Clone(e.Surplus), isLeftOut)
	e.Damage = slices.DeleteFunc(slices.Clone(e.Damage), isLeftOut)
	e.Parts = slices.DeleteFunc(slices.Clone(e.Parts), func(p Part) bool { return isLeftOut(p.Place) })
	if hadSurplus && len(e.Surplus) == 0 { // nothing else remained after the retry
		e.Parts = nil
	}
	return e
}

// Lacking returns the places with too little.
func (e Effect) Lacking() []Place { return e.Places(PartMissing, PartBegun, PartLower) }

// Places returns the places of the parts in some states. A table stands for its columns, because a missing row lacks all of them.
func (e Effect) Places(states ...PartState) (places []Place) {
	for _, p := range e.Parts {
		if slices.Contains(states, p.State) && !slices.Contains(places, p.Place) {
			places = append(places, p.Place)
		}
	}
	return slices.DeleteFunc(slices.Clone(places), func(p Place) bool { return p.Column != "" && slices.Contains(places, Place{Table: p.Table}) })
}

// Sweep says how far a sweep has got.
type Sweep struct {
	// Left counts the rounds that it has planned and not run.
	Left int `json:"left"`
	// Untested has the commits, writes and calls that have had no fault, in this cycle or an earlier one, and the steps without a race.
	Untested []string `json:"untested,omitempty"`
	// RestMS estimates the time for those.
	RestMS int64 `json:"rest_ms,omitempty"`
	// IdleWorkers has the roles of workers that have changed nothing.
	IdleWorkers []string `json:"idle_workers,omitempty"`
	// Unread has those of Database.Unread that no invariant may cover.
	Unread []string `json:"unread,omitempty"`
	// IsExtra is set if it has run beside the main sweep, with only some of the rounds.
	IsExtra bool `json:"extra,omitempty"`
	// TryOf is set if the history has only one failed try. It is the number of the cycle that has run it among many others.
	TryOf int `json:"try_of,omitempty"`
}
