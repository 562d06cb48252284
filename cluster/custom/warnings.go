package custom

import (
	"maps"
	"slices"
	"time"

	"chaosctl/cluster/custom/internal/request"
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
		warnOfUnusedValues(m, r.starts[path].setup)
	}
	warnOfUnusedValues(m, r.leave)
	warnOfUnusedValues(m, r.join)
	warnOfUnusedRetries(m, r.operations)
	return m.sorted()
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
