package metrics

import (
	"cmp"
	"fmt"
	"maps"

	"chaosctl/metrics/stats"
)

// ClaimConfidence is the confidence of the claims in summaries.
const ClaimConfidence = 0.95

// LossClaim states how often cycles lose acknowledged writes, with exact confidence bounds. The unit is the
// cycle, because the writes of one cycle share a fault and are not independent.
//
// A cycle counts if acked_lost passed or failed and no gating finding is inconclusive or an error. A cycle that
// lost a write always counts, unless it has only known failures.
type LossClaim struct {
	Text              string     `json:"text"`
	Confidence        float64    `json:"confidence"`
	Counted           int        `json:"counted"` // cycles
	Lossy             int        `json:"lossy"`   // of the counted ones, those that lost an acknowledged write
	Lower             *float64   `json:"lower"`   // bound of the fraction of lossy cycles; null without counted cycles, and with a sequential test
	Upper             *float64   `json:"upper"`   // null likewise; one-sided if no cycle lost a write
	Uncounted         int        `json:"uncounted"`
	UncountedExamples []CycleRef `json:"uncounted_examples"` // the first MaxKeys of them

	// Cycles on one cluster are not independent. If there are such, the bounds are about the clusters with a counted cycle.
	Clusters      int `json:"clusters,omitempty"`
	LossyClusters int `json:"lossy_clusters,omitempty"`
}

// clusterOf identifies the cluster of a cycle by the first cycle on it.
func clusterOf(r Record) int {
	if len(r.PrecededBy) > 0 {
		return r.PrecededBy[0].Cycle
	}
	return r.Cycle
}

func (r Record) followsAnother() bool { return clusterOf(r) != r.Cycle }

// independentResult is the result of a cycle for a test that cannot wait for the end of its cluster. Only a loss counts on a used one.
func independentResult(r Record) lossResult {
	if result, _ := lossResultOf(r); result == lossy || !r.followsAnother() {
		return result
	}
	return uncounted
}

// CycleRef names a cycle that does not count, and the reason.
type CycleRef struct {
	Fault  string `json:"fault"`
	Cycle  int    `json:"cycle"`
	Reason string `json:"reason"`
}

// lossResult is the evidence of a cycle about lost writes.
type lossResult uint8

const (
	uncounted lossResult = iota
	lossless
	lossy
)

// lossResultOf returns the result of a record, and why it does not count.
func lossResultOf(r Record) (result lossResult, reason string) {
	if HasOnlyKnownFailures(r) {
		return uncounted, "known failure"
	}
	if _, lost := lostWrites(r.Findings); lost > 0 || len(r.LostAcked) > 0 {
		return lossy, ""
	}
	wasChecked := false
	for _, f := range r.Findings {
		switch {
		case f.Checker == lossChecker(r.Family) && f.Verdict == Pass:
			wasChecked = true
		case f.Gating && (f.Verdict == Inconclusive || f.Verdict == Error):
			return uncounted, f.Checker + ": " + f.Verdict.String()
		}
	}
	switch {
	case r.Verdict == Inconclusive, r.Verdict == Error:
		return uncounted, "verdict: " + r.Verdict.String()
	case r.isIdle():
		return uncounted, "no fault had an effect"
	case r.Checked() == 0:
		return uncounted, "no write was acknowledged"
	case !wasChecked:
		return uncounted, lossChecker(r.Family) + " was not checked"
	}
	return lossless, ""
}

// lossCounter counts the cycles of a fault by their result.
type lossCounter struct {
	fault       string
	results     map[int]lossResult // by cycle number
	clusters    map[int]int        // by cycle number, of those that follow another one
	merged      [lossy + 1]int     // the clusters of other named faults
	isGenerated bool               // other groups have cycles on the same clusters
	isShared    bool               // a cycle ran on a used cluster
	counts      [lossy + 1]int
	notCounted  []CycleRef
	hasNoRows   bool // no checker counts lost writes, so no cycle is to blame
}

// add adds a record and reports whether the cycle already has one. A cycle with several records counts only if
// one of them lost a write.
func (c *lossCounter) add(r Record) (isDuplicate bool) {
	if c.results == nil {
		c.results, c.clusters = map[int]lossResult{}, map[int]int{}
	}
	result, reason := lossResultOf(r)
	previous, isDuplicate := c.results[r.Cycle]
	if isDuplicate {
		c.counts[previous]--
		if previous == lossy || result == lossy {
			result = lossy
		} else {
			result, reason = uncounted, "several records"
		}
		c.notCounted = deleteCycle(c.notCounted, r.Cycle)
	}
	c.results[r.Cycle] = result
	c.counts[result]++
	if c.isGenerated = r.Generated; r.followsAnother() {
		c.clusters[r.Cycle], c.isShared = clusterOf(r), true
	}
	c.hasNoRows = c.hasNoRows || lossChecker(r.Family) == ""
	if result == uncounted && lossChecker(r.Family) != "" && len(c.notCounted) < MaxKeys {
		c.notCounted = append(c.notCounted, CycleRef{c.fault, r.Cycle, reason})
	}
	return isDuplicate
}

// countClusters counts clusters by the worst result of their cycles.
func (c *lossCounter) countClusters() [lossy + 1]int {
	worst, counts := map[int]lossResult{}, c.merged
	for cycle, result := range c.results {
		cluster := cmp.Or(c.clusters[cycle], cycle)
		worst[cluster] = max(worst[cluster], result)
	}
	for _, result := range worst {
		counts[result]++
	}
	return counts
}

func deleteCycle(refs []CycleRef, cycle int) []CycleRef {
	kept := refs[:0]
	for _, ref := range refs {
		if ref.Cycle != cycle {
			kept = append(kept, ref)
		}
	}
	return kept
}

// merge adds the counts of another fault.
func (c *lossCounter) merge(other *lossCounter) {
	for result, n := range other.counts {
		c.counts[result] += n
	}
	if c.results == nil {
		c.results, c.clusters = map[int]lossResult{}, map[int]int{}
	}
	if other.isGenerated {
		maps.Copy(c.results, other.results)
		maps.Copy(c.clusters, other.clusters)
	} else {
		for result, n := range other.countClusters() {
			c.merged[result] += n
		}
	}
	c.hasNoRows, c.isShared = c.hasNoRows || other.hasNoRows, c.isShared || other.isShared
	c.notCounted = append(c.notCounted, other.notCounted[:min(len(other.notCounted), MaxKeys-len(c.notCounted))]...)
}

// claim returns the claim. The decision of a sequential test replaces the bounds, which only hold for a number
// of cycles that was fixed in advance.
func (c *lossCounter) claim(decision string) LossClaim {
	claim := LossClaim{
		Text: decision, Confidence: ClaimConfidence, Counted: c.counts[lossless] + c.counts[lossy], Lossy: c.counts[lossy],
		Uncounted: c.counts[uncounted], UncountedExamples: append([]CycleRef{}, c.notCounted...),
	}
	switch {
	case decision != "":
		return claim
	case claim.Counted == 0 && c.hasNoRows:
		claim.Text = "the checkers of this workload do not count lost writes, so there is no claim about them"
		return claim
	case claim.Counted == 0:
		claim.Text = "no cycle counts, so nothing can be claimed about lost writes"
		return claim
	}
	lost, counted, unit := claim.Lossy, claim.Counted, "cycles"
	if c.isShared {
		clusters := c.countClusters()
		claim.Clusters, claim.LossyClusters = clusters[lossless]+clusters[lossy], clusters[lossy]
		lost, counted, unit = claim.LossyClusters, claim.Clusters, "clusters"
	}
	bounds := stats.ClopperPearson(lost, counted, claim.Confidence)
	rate := fmt.Sprintf("between %s and %s do", stats.FormatPercent(bounds.Low, stats.Down), stats.FormatPercent(bounds.High, stats.Up))
	if claim.Lossy == 0 {
		bounds.High = stats.UpperBound(0, counted, claim.Confidence)
		rate = fmt.Sprintf("fewer than %s do", stats.FormatPercent(bounds.High, stats.Up))
	}
	claim.Lower, claim.Upper = &bounds.Low, &bounds.High
	claim.Text = fmt.Sprintf("%d of %d %s lost an acknowledged write; with %s confidence %s",
		lost, counted, unit, stats.FormatConfidence(claim.Confidence), rate)
	return claim
}
