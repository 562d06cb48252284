package oldformat

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/input/faultexpr"
)

func convertRecord(line []byte) []byte {
	o := decode(line, `"fault_window"`)
	if !has(o, "fault_window") || has(o, "fault_windows") {
		return line
	}
	names{
		"settle_ms": "settle_limit_ms", "judged_nodes": "live_nodes", "counts": "final_counts", "nodes": "resource_usage",
		"lat_ms": "latency_by_outcome", "lat_window": "latency_by_phase", "inside_fault": "fault_coverage",
	}.renameKeys(o)
	names{"n": "rows"}.renameKeys(children(o, "final_counts")...)
	names{"fail": "refused"}.renameKeys(child(o, "latency_by_outcome"))
	names{"sent": "in_flight", "overlap": "overlapping"}.renameKeys(child(o, "fault_coverage"))
	stageNames().renameKeys(child(o, "stages_ms"))
	faultNames().renameValues("fault", o)
	for _, usage := range children(o, "resource_usage") {
		usage["at_ms"] = nil
	}
	flags := list(o, "flags")
	for i := range flags {
		flags[i] = names{
			"under_count": "rows_missing", "over_count": "rows_extra", "count_eq_page_size": "page_full",
			"clock_back": "clock_disorder", "sum_mismatch": "writes_missing",
		}.present(flags[i])
	}
	convertFindings(o)
	convertRecordWindow(o)
	return encode(o)
}

func convertFindings(o object) {
	findings := children(o, "findings")
	names{"gates": "gating", "why": "reason"}.renameKeys(findings...)
	checkerNames().renameValues("checker", findings...)
	// The checker harness also reported the problems of the host, which now have their own checker.
	if slices.ContainsFunc(findings, func(f object) bool { return f["checker"] == "harness" && f["verdict"] == "pass" }) {
		o["findings"] = slices.Insert(list(o, "findings"), 0, any(object{"checker": "host", "verdict": "pass", "gating": true}))
	}
}

// convertRecordWindow leaves unknown when injection and healing began: only the history has that.
func convertRecordWindow(o object) {
	w := child(o, "fault_window")
	delete(o, "fault_window")
	o["fault_windows"] = []any{}
	if w == nil {
		return
	}
	names{"inject_ms": "active_from_ms", "heal_ms": "healed_ms", "asked_ms": "planned_ms", "why": "reason"}.renameKeys(w)
	spec := textOf(o, "fault_spec")
	w["fault"], w["killed"] = spec, faultexpr.Read(spec).Kind == "kill_primary_mid_write" && w["effective"] == true
	w["inject_started_ms"], w["heal_started_ms"] = nil, nil
	nodes := list(w, "nodes")
	for i, node := range nodes {
		name, _ := node.(string)
		if number, err := strconv.Atoi(strings.TrimPrefix(name, "node")); err == nil {
			nodes[i] = number
		}
	}
	o["fault_windows"] = []any{w}
}
