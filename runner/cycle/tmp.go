package cycle

import (
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/internal/linux/privatetmp"
	"chaosctl/metrics"
)

// The notes about a private /tmp, from which no file can be renamed into a data folder.
const (
	tmpHint   = "if the service renames or links files between /tmp and its folder, add \"tmp: host\" to its description"
	tmpShared = "a cycle met a cross-device link, and ran again with the host's /tmp: " +
		"add \"tmp: host\" to the description to save that time, or \"tmp: private\" to prevent it"
	tmpOtherDisk = "a node reported a cross-device link: its folder is on another mount, as with disk faults, so let it create files in $TMPDIR"
)

// tmpOwner is a lab that gives each cluster its own /tmp.
type tmpOwner interface{ Tmp() *privatetmp.Dir }

// blockingTmp returns the /tmp of a running cluster if a rename fails only because that is private, and the service has made no choice.
func blockingTmp(p *plan, nodes *nodeSet) *privatetmp.Dir {
	owner, ok := p.Lab.(tmpOwner)
	if !ok || !nodes.exists() || cluster.FactsOf(p.Server).Tmp != "" {
		return nil
	}
	for _, n := range nodes.configs() {
		if owner.Tmp().BlocksRenamesTo(n.Dir) {
			return owner.Tmp()
		}
	}
	return nil
}

// saysCrossDevice reports whether a text has the message or the name of EXDEV. The case of the first letter varies.
func saysCrossDevice(text string) bool {
	return strings.Contains(text, "ross-device link") || strings.Contains(text, "EXDEV")
}

// needsHostTmp reports whether a refused rename has kept a cycle from passing. A mere line in a log is not enough to discard a
// failure, because the service may have copied the file instead.
func needsHostTmp(r metrics.Record, isLogged bool) bool {
	isQuoted := slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool { return f.Verdict == r.Verdict && saysCrossDevice(f.Reason) })
	hasEndedCampaign := r.HarnessError != nil && saysCrossDevice(*r.HarnessError)
	isLoggedWithoutFailure := isLogged && r.Verdict != metrics.Fail
	return isQuoted || hasEndedCampaign || isLoggedWithoutFailure
}

// tmpNotes names the remedy for a cycle that did not pass, if a refused rename may be its cause. The argument tmp is from blockingTmp.
func tmpNotes(tmp *privatetmp.Dir, isLogged bool) []string {
	switch {
	case tmp != nil && isLogged, tmp != nil && tmp.WasUsed():
		return []string{tmpHint}
	case isLogged:
		return []string{tmpOtherDisk}
	}
	return nil
}
