package describe

import (
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/describe/internal/request"
	"chaosctl/faults/fault"
)

// Warnings returns the parts of a description or fault file that are accepted but have no effect, each with its line and column.
// It leaves mistakes to Parse and ParseFaults.
func Warnings(text string) []error {
	d := &Definition{}
	m, err := decodeFile(text, d, "")
	if err != nil {
		return nil
	}
	r := compileRequests(d)
	for _, one := range r.all {
		for _, f := range request.Check(one, m.has) {
			if f.IsWarning {
				m.add(f.Path, "%w", f.Err)
			}
		}
	}
	for path, n := range sectionsOf(d) {
		warnOfCutTimeouts(m, r.starts[path], n.ReadyTimeout)
		warnOfUnusedValues(m, r.starts[path].init)
		warnOfUnusedValues(m, r.starts[path].afterStart)
		if !strings.Contains(text, ".Values") { // any template may use those of setup
			warnOfUnusedValues(m, r.starts[path].setup)
		}
	}
	for name, i := range r.invariants {
		if i.HasPages() && d.Invariants[name].When == always {
			m.add(i.Path()+".when", "it is ignored, because pages are no snapshot and are judged after the load: remove it")
		}
		if i.each == "" && i.Spec().Method != "" && i.Uses("Key", "Value") {
			m.add(i.Path()+".args", "{{.Key}} and {{.Value}} have no value without each, so they are always empty: remove them")
		}
	}
	warnOfUnusedValues(m, r.leave)
	warnOfUnusedValues(m, r.join)
	warnOfUnusedRetries(m, r.operations)
	warnOfTimeoutsBeyondTheHeal(m, r.faults, r.actions)
	return m.sorted()
}

// actionGrace is how long the runner waits for the first result of an action, beyond its parameter for.
const actionGrace = 3 * time.Second

func warnOfTimeoutsBeyondTheHeal(m *mistakes, faults map[string]faultRequests, actions map[string]*request.Request) {
	for _, f := range faults {
		if f.evidence.Spec().Timeout > fault.HealTimeout {
			m.add(f.evidence.Path()+".timeout", "after the heal it is cut to %v, in which every fault has to heal", fault.HealTimeout)
		}
	}
	for name, action := range actions {
		if timeout := action.Spec().Timeout; timeout > actionGrace {
			m.add(action.Path()+".timeout", "an action is stopped %v after its planned end: schedule it as %s(for=%v)", actionGrace, name, timeout)
		}
	}
}

func warnOfCutTimeouts(m *mistakes, start startRequests, limit time.Duration) {
	for _, r := range start.all() {
		if limit > 0 && r.Spec().Timeout > limit {
			m.add(r.Path()+".timeout", "ready_timeout ends the start after %v: raise or remove ready_timeout", limit)
		}
	}
}

func warnOfUnusedValues(m *mistakes, steps []*request.Request) {
	for i, r := range steps {
		isUsed := slices.ContainsFunc(steps[i+1:], func(later *request.Request) bool { return later.Uses("Values") })
		if len(r.Spec().Save) > 0 && !isUsed {
			m.add(r.Path()+".save", "no later step of %s uses the values: write {{.Values.NAME}} there, or remove save", r.Place())
		}
	}
}

func warnOfUnusedRetries(m *mistakes, operations map[string]operationRequests) {
	all := slices.Collect(maps.Values(operations))
	if !slices.ContainsFunc(all, func(o operationRequests) bool { return !o.IsRead }) {
		return // the workload then treats them as changes
	}
	for _, o := range all {
		if o.IsRead && o.Retries > 0 {
			m.add("operations."+o.Name+".retries", "it is ignored, because only changes are repeated: remove it")
		}
	}
}
