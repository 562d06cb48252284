// Package timeline explains the verdict of a cycle. It lists the events that matter in the order of time and marks the decisive one.
package timeline

import (
	"cmp"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

// Timeline is the course of one cycle, or of one key in it.
type Timeline struct {
	Campaign  string            `json:"campaign"`
	Cycle     int               `json:"cycle"`
	Schedule  string            `json:"schedule"`
	Seed      string            `json:"seed"`
	Verdict   metrics.Verdict   `json:"verdict"`
	Findings  []metrics.Finding `json:"findings"`             // that did not pass, the deciding ones first
	Checker   string            `json:"checker,omitempty"`    // whose finding the events explain
	Key       string            `json:"key,omitempty"`        // that the operations and readings belong to
	OtherKeys []string          `json:"other_keys,omitempty"` // that the finding names too, at most metrics.MaxKeys
	Events    []Event           `json:"events"`               // in the order of time

	Service metrics.Service  `json:"service,omitzero"`  // only known from a campaign
	Control bool             `json:"control,omitempty"` // the cycle had no fault on purpose
	Excuses []metrics.Excuse `json:"excuses,omitempty"`
	Roles   history.Roles    `json:"roles,omitempty"`

	Failures []metrics.Symptom `json:"failures,omitempty"` // each with its Reason
	Excerpt  string            `json:"excerpt,omitempty"`  // as in metrics.Failure
	Needs    []string          `json:"needs,omitempty"`    // of the first failure; only known from a campaign
}

// AddNeeds takes the failures of the cycle's campaign.
func (t *Timeline) AddNeeds(failures []metrics.Failure) {
	for _, f := range failures {
		if len(t.Failures) > 0 && t.Needs == nil && f.ID().Is(t.Failures[0].ID(), failure.Overlapping) {
			t.Needs = f.Needs
		}
	}
}

// OtherCauses groups the findings that belong to none of the Failures.
func (t Timeline) OtherCauses() metrics.Causes[metrics.Finding] {
	causes := metrics.CausesOf(t.Findings)
	causes.Causes = slices.DeleteFunc(causes.Causes, func(c metrics.Cause[metrics.Finding]) bool {
		return len(t.Failures) > 0 && c.Check.Gating && c.Check.Verdict == metrics.Fail
	})
	return causes
}

func failuresOf(h *history.History, verdict metrics.Verdict, findings []metrics.Finding, stored *metrics.Record) []metrics.Symptom {
	if verdict != metrics.Fail {
		return nil
	}
	record := metrics.NewRecordWithoutHistograms(history.CycleInfo{}, h, verdict, findings)
	if stored != nil {
		record.Purpose = stored.Purpose
		record.Diagnoses = stored.Diagnoses
		record = record.WithStoredVerdict(*stored)
	}
	failures := record.Failures()
	for i, s := range failures {
		for _, f := range findings {
			if f.Checker == s.Checker && s.Reason == "" {
				failures[i].Reason = f.Reason
			}
		}
	}
	return failures
}

// Options select a part of a cycle. The zero value selects the key that the clearest finding names first.
type Options struct {
	Key      string
	Node     string          // such as node0; only events at this node
	Checkers []check.Checker // nil means check.All()
	Passed   *PassedKinds    // of the campaign; may be nil
	Stored   *metrics.Record // of the cycle, with the results of its trials; may be nil
}

// FromFindings explains the finding of a cycle that points at the bug most directly.
func FromFindings(info history.CycleInfo, h *history.History, findings []metrics.Finding, o Options) Timeline {
	all, verdict := checkers(o.Checkers), metrics.MergeFindings(findings)
	t := Timeline{
		Campaign: info.Campaign, Cycle: info.Cycle, Schedule: info.FaultSpec, Seed: info.Seed, Verdict: verdict,
		Findings: problems(findings, verdict), Control: h.IsControl(), Key: o.Key, Events: []Event{}, Excuses: metrics.Excuses(h),
		Failures: failuresOf(h, verdict, findings, o.Stored),
	}
	if r := o.Stored; r != nil && r.Purpose == metrics.ForTrial && len(r.Diagnoses) > 0 && o.Key == "" {
		t.keepFailure(r.Diagnoses[0].Signature)
	}
	t.leadWithKey()
	t.followInterruption()
	var seenMS float64
	if len(t.Failures) > 0 {
		seenMS = t.Failures[0].SeenMS
	}
	t.Excerpt = metrics.Excerpt(t.Schedule, h.FaultWindows, seenMS)
	f := all.clearest(t.Findings)
	if f != nil && t.Key == "" && len(f.Keys) > 0 && len(f.Operations) == 0 {
		t.Key = f.Keys[0]
	}
	if t.Key != "" {
		t.explainKey(h, all, f)
	}
	if o.Key == "" && len(t.Events) == 0 { // a checker may name keys that no operation has
		t.Key = ""
		t.explainCycle(h, all, f)
	}
	if len(t.Events) > 0 {
		t.addStory(h, o.Passed)
	}
	t.keepNode(o.Node)
	t.resolve(h)
	return t
}

// keepFailure leaves out the other failures of a trial, which may not need its faults.
func (t *Timeline) keepFailure(signature metrics.Signature) {
	isOther := func(s metrics.Symptom) bool { return s.Signature != signature }
	kept := slices.DeleteFunc(slices.Clone(t.Failures), isOther)
	if len(kept) == 0 {
		return
	}
	t.Findings = slices.DeleteFunc(t.Findings, func(f metrics.Finding) bool {
		covers := func(s metrics.Symptom) bool { return s.Checker == f.Checker || slices.Contains(s.Following, f.Checker) }
		return slices.ContainsFunc(t.Failures, covers) && !slices.ContainsFunc(kept, covers)
	})
	t.Failures = kept
}

// leadWithKey puts the failures that name the selected key first, because the story is about the first one.
func (t *Timeline) leadWithKey() {
	namesKey := func(s metrics.Symptom) bool {
		return slices.ContainsFunc(t.Findings, func(f metrics.Finding) bool { return f.Checker == s.Checker && slices.Contains(f.Keys, t.Key) })
	}
	slices.SortStableFunc(t.Failures, func(a, b metrics.Symptom) int { return countIf(namesKey(b)) - countIf(namesKey(a)) })
}

// explainCycle lists the events of the whole cycle.
func (t *Timeline) explainCycle(h *history.History, all checkers, f *metrics.Finding) {
	m := mark{}
	var more []Event
	switch {
	case f == nil:
	case len(audits(h, *f)) > 0:
		more = audits(h, *f)
	case len(f.Operations) > 0:
		m = markOperations(all.of(*f), *f)
		more = namedOperations(h, f.Operations)
	default:
		c := all.of(*f)
		m = decisiveInCycle(h, c, *f)
		switch c.Decisive.Evidence {
		case check.Usage:
			more = usage(h)
		case check.Answers:
			more = slices.Concat(livenessWaits(h), operationsEndingAt(h, m.at))
		}
	}
	observations := h.Observations
	if !h.HasRows() { // only a failure to read a node says something
		observations = slices.DeleteFunc(slices.Clone(observations), history.Observation.Readable)
	}
	t.Events = slices.Concat(stages(h), faults(h), processes(h), evidenceAtEnd(h), readings(observations, countRows, m), more)
	t.finish(h, f, m)
}

// explainKey lists the events of one key, and the faults and restarts around them. There are none if nobody used or showed the key.
func (t *Timeline) explainKey(h *history.History, all checkers, f *metrics.Finding) {
	k := newKeyHistory(h, t.Key, f != nil && all.of(*f).Decisive.AcrossNamespaces)
	if !k.exists() {
		return
	}
	if f == nil || !slices.Contains(f.Keys, t.Key) {
		f = all.clearest(k.problems(all, t.Findings))
	}
	m := mark{}
	if f != nil {
		t.OtherKeys = slices.DeleteFunc(slices.Clone(f.Keys), func(key string) bool { return key == t.Key })
		if len(f.Operations) > 0 {
			m = markOperations(all.of(*f), *f)
		} else {
			m = k.decisive(all.of(*f), *f)
		}
	}
	t.Events = slices.Concat(faults(h), processes(h), k.operations(), readings(k.Observations, k.values, m))
	if f != nil && hasOffenders(h, *f) {
		t.Events = append(t.Events, audits(h, *f)...)
	}
	t.finish(h, f, m)
}

// finish sorts the events and marks the decisive ones. If no event explains the finding of a checker that is not built in, the
// finding itself becomes the last event.
func (t *Timeline) finish(h *history.History, f *metrics.Finding, m mark) {
	slices.SortStableFunc(t.Events, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	if f == nil {
		return
	}
	t.Checker = f.Checker
	m.apply(t.Events)
	if _, isBuiltin := check.Find(nil, f.Checker); !isBuiltin && !slices.ContainsFunc(t.Events, func(e Event) bool { return e.Decisive }) {
		e := moment(Problem, lastStage(h))
		for _, other := range t.Events {
			e.At = max(e.At, other.At)
		}
		e.Until, e.Detail, e.Decisive, e.Note = e.At, "finding of "+f.Checker, true, f.Reason
		t.Events = append(t.Events, e)
	}
}

// keepNode removes the events at other nodes, unless node is empty.
func (t *Timeline) keepNode(node string) {
	if node == "" {
		return
	}
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool { return !slices.Contains(e.Nodes, node) })
	for i := range t.Events {
		e := &t.Events[i]
		e.Shown = slices.DeleteFunc(slices.Clone(e.Shown), func(s Shown) bool { return s.Node != node })
	}
}

// resolve adds the labels of nodes and the values behind hashes.
func (t *Timeline) resolve(h *history.History) {
	t.Roles = h.Roles
	valueOf := h.ValueFinder()
	for i := range t.Events {
		e := &t.Events[i]
		for _, node := range e.Nodes {
			if label := h.Roles.LabelOf(node); label != node {
				e.Labels = withEntry(e.Labels, node, label)
			}
		}
		hashes := []string{e.Value}
		for _, s := range e.Shown {
			hashes = append(hashes, s.Values...)
		}
		for _, hash := range hashes {
			if value, isKept := valueOf(hash); isKept {
				e.Contents = withEntry(e.Contents, hash, value)
			}
		}
	}
}

func withEntry(m map[string]string, key, value string) map[string]string {
	if m == nil {
		m = map[string]string{}
	}
	m[key] = value
	return m
}
