package metrics

import (
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/internal/model"
)

// Signature is the part of a failure.ID that checkers give their findings.
type Signature = failure.Signature

// Scope is the other part of a failure.ID.
type Scope = failure.Scope

// Symptom is the earliest sign of one failure in a cycle.
type Symptom struct {
	Signature Signature `json:"signature"`
	Scope
	Title     string   `json:"title"`
	Message   string   `json:"message,omitempty"`   // of the service, if the signature has one
	Checker   string   `json:"checker"`             // that saw it
	Reason    string   `json:"reason,omitempty"`    // replaces that of the checker, which may speak of several failures
	Following []string `json:"following,omitempty"` // the checkers of its consequences

	// SeenMS is the time in the cycle by which the failure had certainly happened, so that no later fault caused it. 0 is unknown.
	SeenMS float64 `json:"seen_ms,omitempty"`

	Loss *Loss `json:"loss,omitempty"` // nil unless the history shows which writes are lost

	PowerCut *PowerCut `json:"power_cut,omitempty"`
	Stall    *Stall    `json:"stall,omitempty"`

	// Interruption is set if it has been traced to a request. Otherwise it may have Candidates.
	Interruption *Interruption `json:"interruption,omitempty"`
	Candidates   []Candidates  `json:"candidates,omitempty"`
	// Met has the requests of its failed operations that a fault has interrupted, if none is shown to be guilty.
	Met []string `json:"met,omitempty"`
	// Awaited has the requests for whose responses a role that hangs still waits, if none is shown to be guilty.
	Awaited []string `json:"awaited,omitempty"`
	// IsUnlinked means that its only suspect has aimed at the request of Interruption, but the history does not link all failed
	// operations to that request.
	IsUnlinked bool `json:"unlinked,omitempty"`

	// Suspects has the positions in Record.FaultWindows of the faults that may have caused it alone. It is nil if they are unknown.
	Suspects []int `json:"suspects,omitzero"`
	// Cause is set by Record.Failures.
	Cause Attribution `json:"cause,omitzero"`

	// Former is another signature for it, if there is one. It may have the name of a checkout, the function of a library, or the
	// message of another operation. Known entries and reproducers match it too.
	Former Signature `json:"former_signature,omitempty"`
	// Absorbed has the signatures of its consequences. Only reproducers match them: a known consequence must not accept its cause.
	Absorbed []Signature `json:"absorbed_signatures,omitempty"`
}

// ID returns the identity of its failure.
func (s Symptom) ID() failure.ID { return failure.ID{Signature: s.Signature, Scope: s.Scope} }

// symptomsOf derives the failures of a cycle from its history, and from the findings that failed it. Each gets its signature and its
// first title here. The package comment shows the later steps.
//
// Crashes come first, then outages, then the other findings, because an earlier symptom can explain a later one. Each symptom then
// gets its suspected faults and its scope. Last, consequences are merged into their causes, and the rest is traced to requests.
func symptomsOf(m *model.Model, deciding []Finding) []Symptom {
	var all symptoms
	crashes := crashesOf(m, deciding)
	all.addCrashes(m, deciding, crashes)
	if hasFailed(deciding, RecoveryTimeCheck) {
		all.addOutages(m, crashes)
	}
	all.addFindings(deciding, m.FaultWindows)
	for i := range all {
		all[i].Suspects = findSuspects(m, all[i], nil)
		narrowLoss(m, &all[i], deciding)
		all[i].PowerCut = powerCutBefore(m, all[i])
	}
	var split symptoms
	for _, s := range withoutConsequences(m, all, deciding) {
		split = append(split, traced(m, s)...)
	}
	return split.sorted(deciding)
}

// symptomKind is the start of a failure's signature and title, before any message of the service.
type symptomKind struct{ signature, title string }

// symptom returns a symptom of the kind. It appends text, a normalized message of the service, to the signature and the title.
func (k symptomKind) symptom(checker, text string) Symptom {
	s := Symptom{Signature: Signature(k.signature), Title: k.title, Message: text, Checker: checker}
	if text != "" {
		s.extend(": " + text)
	}
	return s
}

// extend appends a detail to both the signature and the title.
func (s *Symptom) extend(detail string) {
	s.Signature += Signature(detail)
	s.Title += detail
}

// withAlias returns the symptom with another signature in Former, if that differs.
func (s Symptom) withAlias(alias Signature) Symptom {
	if alias != s.Signature {
		s.Former = alias
	}
	return s
}

func (s Symptom) isOfInvariant() bool { return s.Signature == failure.OfInvariant(s.Checker) }

// isOfUserCheck reports whether an invariant or a checker that is not built in has seen the symptom.
func (s Symptom) isOfUserCheck() bool {
	return s.isOfInvariant() || s.Signature == Signature("check: "+s.Checker)
}

// Covers reports whether a checker has seen the symptom or one of its consequences.
func (s Symptom) Covers(checker string) bool {
	return s.Checker == checker || slices.Contains(s.Following, checker)
}

func (s *Symptom) addFollowing(checkers ...string) {
	for _, checker := range checkers {
		if !s.Covers(checker) {
			s.Following = append(slices.Clip(s.Following), checker)
		}
	}
}

// absorb lists another symptom as a consequence.
func (s *Symptom) absorb(other Symptom) {
	s.addFollowing(other.Checker)
	s.addFollowing(other.Following...)
}

// symptoms has each signature once for each scope.
type symptoms []Symptom

func (all *symptoms) add(s Symptom) {
	same := all.find(func(other Symptom) bool { return other.ID() == s.ID() })
	if same == nil {
		*all = append(*all, s)
		return
	}
	same.absorb(s)
	same.IsUnlinked = same.IsUnlinked || s.IsUnlinked
	isEarlier := same.SeenMS == 0 || s.SeenMS < same.SeenMS
	if s.SeenMS > 0 && isEarlier {
		same.SeenMS = s.SeenMS
	}
}

// addUnder lists a symptom under the first one that explains it, or else adds it. It returns the signature under which it is listed.
func (all *symptoms) addUnder(s Symptom, explains func(Symptom) bool) Signature {
	if cause := all.find(explains); cause != nil && cause.Signature != s.Signature {
		cause.absorb(s)
		if s.Checker == AllOrNothingCheck { // A sweep does not see each invariant that its damage breaks, but a replay does.
			cause.Absorbed = each.AppendNew(cause.Absorbed, s.Signature)
		}
		return cause.Signature
	}
	all.add(s)
	return s.Signature
}

func (all *symptoms) find(matches func(Symptom) bool) *Symptom {
	if i := slices.IndexFunc(*all, matches); i >= 0 {
		return &(*all)[i]
	}
	return nil
}

func (all *symptoms) sorted(deciding []Finding) []Symptom {
	return slices.SortedStableFunc(slices.Values(*all), func(a, b Symptom) int {
		return compareCauses(findingOf(deciding, a.Checker), findingOf(deciding, b.Checker))
	})
}

// findingOf returns the zero value if a checker has no finding.
func findingOf(findings []Finding, checker string) Finding {
	if i := slices.IndexFunc(findings, func(f Finding) bool { return f.Checker == checker }); i >= 0 {
		return findings[i]
	}
	return Finding{}
}

func hasFailed(deciding []Finding, checker string) bool {
	return slices.ContainsFunc(deciding, func(f Finding) bool { return f.Checker == checker })
}
