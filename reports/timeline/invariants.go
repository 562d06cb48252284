package timeline

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// audits returns the response that has broken the invariant of a finding, and the last one that kept it.
func audits(h *history.History, f metrics.Finding) (events []Event) {
	for _, v := range h.Invariants {
		broken, held := v.Violation()
		if v.Name != f.Checker || broken == nil {
			continue
		}
		event := func(e *history.Evaluation, detail, note string) Event {
			return Event{
				At: Offset(e.Began), Until: Offset(e.Ended), Kind: Audit, Nodes: names([]int{e.Node}),
				Detail: v.Name + detail, Data: e.Detail, Decisive: e == broken, Note: note,
			}
		}
		if held != nil {
			events = append(events, event(held, " holds", "the last time that it held"))
		}
		decisive := event(broken, " is broken", cmp.Or(v.Condition, "success")+" is required")
		if named := broken.Offenders; named != nil {
			decisive.offenders = named.Keys[:min(len(named.Keys), storyOperations)]
			decisive.Detail += " by " + strings.Join(decisive.offenders, ", ")
		}
		events = append(events, decisive)
	}
	return slices.Concat(events, failedRuns(h, f), wrongResponse(h, f))
}

// hasOffenders reports whether a finding names the operations that break the condition of an invariant.
func hasOffenders(h *history.History, f metrics.Finding) bool {
	return slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool {
		broken, _ := v.Violation()
		return v.Name == f.Checker && broken != nil && broken.Offenders != nil
	})
}

// wrongResponse returns the response that has broken the condition always, if a finding is about that.
func wrongResponse(h *history.History, f metrics.Finding) []Event {
	for _, c := range h.ResponseChecks {
		if c.Always && c.Wrong > 0 && f.SeenMS == metrics.Milliseconds(c.At) {
			return []Event{{
				At: Offset(c.At), Until: Offset(c.At), Kind: Audit, Nodes: names([]int{c.Node}),
				Detail: c.Request + " gets a wrong response", Decisive: true, Note: c.Error,
			}}
		}
	}
	return nil
}

// failedRuns returns the run of a driver that a finding is about, with the end of its output.
func failedRuns(h *history.History, f metrics.Finding) []Event {
	for _, d := range h.Drivers {
		for _, r := range d.Runs {
			if d.Name == f.Checker && !r.Passed && (f.SeenMS == 0 || f.SeenMS == metrics.Milliseconds(r.Ended)) {
				return []Event{{
					At: Offset(r.Began), Until: Offset(r.Ended), Kind: Audit, Nodes: names([]int{r.Node}),
					Detail: "the driver " + d.Name + " fails", Data: r.Detail, Decisive: true, Note: cmp.Or(r.Error, r.Problem),
				}}
			}
		}
	}
	return nil
}
