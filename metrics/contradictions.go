package metrics

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// Contradictions returns how a stored record contradicts its own verdict. Programs read such fields without the history, so a campaign
// with such a record cannot pass, whatever its history says.
func Contradictions(r Record) []Difference {
	if isLegacyRecord(r) {
		return nil
	}
	var problems problemList
	ofFindings := MergeFindings(r.Findings)
	problems.addIf(r.Verdict != ofFindings, "its findings say %v", ofFindings)
	if r.Verdict == Pass {
		lost, _ := lostWrites(r.Findings) // a loss passes if the service does not promise to keep the write
		problems.addIf(len(r.LostAcked) > len(lost), "lost_acked names %d acknowledged writes", len(r.LostAcked))
		problems.addIf(len(r.LostAcked) == 0 && slices.Contains(r.Flags, flagLostAcked), "it has the flag %s", flagLostAcked)
		problems.addIf(len(r.Symptoms) > 0, "it lists failures")
		problems.addIf(r.HarnessError != nil, "the harness had an error")
		problems.addIf(r.Interrupted, "the cycle was interrupted")
		problems.addIf(r.Writes != r.OK+r.QuorumNotMet+r.Fail, "its writes are not the sum of their outcomes")
	}
	if len(problems) == 0 {
		return nil
	}
	reason := fmt.Sprintf("the record says %v, but %s", r.Verdict, strings.Join(problems, "; "))
	return []Difference{{EvidenceDiffers, r.Fault, r.Cycle, reason}}
}

// rowEvidence returns the measurements of rows by their keys in a record, as JSON.
func rowEvidence(r Record) map[string]string {
	texts := map[string]string{}
	for key, value := range map[string]any{
		"count_node0": r.CountNode0, "count_node1": r.CountNode1, "count_node2": r.CountNode2,
		"convergence_bound": r.ConvergenceBound, "missing_acked": r.MissingAcked,
		"final_counts": each.Map(r.FinalCounts, func(c NodeCount) *int { return c.Rows }),
	} {
		text, _ := json.Marshal(value) // these are finite numbers
		texts[key] = string(text)
	}
	return texts
}
