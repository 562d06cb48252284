package metrics

// Signature identifies a failure across seeds, nodes, hosts and builds.
type Signature string

// Matches reports whether two signatures belong to one failure.
func (s Signature) Matches(other Signature) bool { return s == other }

// Symptom is the earliest sign of one failure in a cycle.
type Symptom struct {
	Signature Signature `json:"signature"`
	Title     string    `json:"title"`
	Message   string    `json:"message,omitempty"`   // of the service, if the signature has one
	Checker   string    `json:"checker"`             // that saw it
	Following []string  `json:"following,omitempty"` // the checkers of its consequences

	// SeenMS is the time in the cycle by which the failure had certainly happened, so that no later fault caused it. 0 is unknown.
	SeenMS float64 `json:"seen_ms,omitempty"`
}

// Failures returns the distinct failures of a cycle, the clearest first. It returns none unless the cycle failed.
func (r Record) Failures() []Symptom {
	if r.Verdict != Fail {
		return nil
	}
	var all []Symptom
	for _, cause := range onePerGuarantee(CausesOf(decidingFindings(r)).Causes) {
		f := cause.Check
		all = append(all, Symptom{Signature: Signature(f.Checker), Title: f.Reason, Checker: f.Checker, Following: cause.Following})
	}
	return all
}
