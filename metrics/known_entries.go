package metrics

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
)

// proposal is an entry that would accept a new failure.
type proposal struct {
	KnownFailure
	of      failureName
	kinds   []string // all by which an entry can name its faults
	isGuess bool     // it names several faults of a chain, which no trial has told apart
}

// genericError matches the messages with which unrelated operations fail alike.
var genericError = regexp.MustCompile(`(?i)^\W*\w*\W*$|internal (server )?error|unavailable|bad gateway|time(d )?out`)

// proposalsFor returns an entry for each case in which a failure has happened. An entry for a kill accepts no loss at a power cut, which
// may be a missing sync. So a failure that also happens at a milder fault needs one for each.
func proposalsFor(r Record, s Symptom) (all []proposal) {
	own := proposal{KnownFailure: KnownFailure{Signature: s.Signature, Scope: s.Scope}, of: failureName{s.Signature, s.Scope}}
	if s.Message != "" {
		if r.Family == "" && !genericError.MatchString(s.Message) { // the workload decides whether a write or an overwrite meets it
			own.Operation = ""
		}
		return []proposal{own}
	}
	for i, c := range diagnosisOf(r, s).Cases {
		p := own.naming(c.Cause.Faults)
		p.isGuess = !c.Cause.Shown
		if i == 0 {
			all = append(all, p)
		}
		p.Disk = c.Disk
		p.Writes = cmp.Or(c.Writes, s.Writes)
		all = append(all, p)
	}
	if len(all) > 0 {
		return all
	}
	if s.Suspects == nil {
		return []proposal{own.naming(kindsBefore(r, undated(s)))}
	}
	suspects := suspectsOf(r, s)
	var kinds []string
	for _, w := range suspects {
		kinds = withNew(kinds, KindsIn(w.Fault)...)
	}
	own = own.naming(kinds)
	own.kinds = withNew(kindsOf(suspects...), own.kinds...)
	own.isGuess = !areOfOneKind(suspects)
	return []proposal{own}
}

func (p proposal) naming(kinds []string) proposal {
	if len(kinds) == 0 {
		kinds = []string{noFault}
	}
	p.Faults = slices.Sorted(slices.Values(kinds))
	p.kinds = p.Faults
	return p
}

// replaces reports whether an entry makes another one needless. Trials will show that for a chain that has its faults.
func (p proposal) replaces(other proposal) bool {
	if other.isGuess && !p.isGuess {
		other.Disk = ""
	}
	return p.Signature == other.Signature && p.Overlaps(other.Scope) && includes(other.kinds, p.Faults)
}

// proposals holds each proposal once, under its text.
type proposals map[string]proposal

// needed returns the fewest entries that accept all failures.
func (all proposals) needed() (kept []proposal) {
	var sorted []proposal
	for _, p := range all {
		sorted = append(sorted, p)
	}
	rank := func(p proposal) []int {
		return []int{countIf(p.isGuess), len(p.kinds), countIf(p.Writes == ""), countIf(p.Scope != p.of.scope)}
	}
	slices.SortFunc(sorted, func(a, b proposal) int {
		return cmp.Or(slices.Compare(rank(a), rank(b)), cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)))
	})
	for _, p := range sorted {
		if !slices.ContainsFunc(kept, func(other proposal) bool { return other.replaces(p) }) {
			kept = append(kept, p)
		}
	}
	return kept
}

// addTo lists each needed entry under one failure.
func (all proposals) addTo(failures []Failure) {
	for _, p := range all.needed() {
		i := slices.IndexFunc(failures, func(f Failure) bool { return !f.Known && f.Signature == p.of.signature && f.Overlaps(p.of.scope) })
		if i >= 0 && len(failures[i].Entries) < MaxKeys {
			p.Note = failures[i].Title
			failures[i].Entries = append(failures[i].Entries, p.KnownFailure)
		}
	}
}
