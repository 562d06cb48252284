package crashpoints

import (
	"encoding/json"
	"slices"

	"chaosctl/metrics"
)

// MarshalJSON also lists the decisive live points under "points", and counts them there. Scripts rely on these rules: "points" has
// each point that "failed" counts, its length is "checked", and that equals "crash_points" after a complete run.
func (r Report) MarshalJSON() ([]byte, error) {
	type fields Report // without this method
	file := struct {
		fields
		Recorded int `json:"recorded_points"`
	}{fields(r), r.Total}
	file.Points = slices.Clone(r.Points)
	for _, p := range r.LivePoints {
		isDecisive := p.Verdict != metrics.Pass || len(r.Points) == 0 // --point has selected it
		if isDecisive && p.Skipped == "" {
			file.Points = append(file.Points, p)
			file.Checked++
			file.Total++
		}
	}
	return json.Marshal(file)
}
