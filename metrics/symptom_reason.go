package metrics

import (
	"regexp"
	"strconv"
	"strings"

	"chaosctl/internal/input/message"
	"chaosctl/metrics/internal/model"
)

// symptomOfFinding names a failure without its history. Records of earlier releases have the message of the service only in a reason.
func symptomOfFinding(f Finding, deciding []Finding) Symptom {
	switch f.Checker {
	case assertionsCheck:
		return assertionSymptom(firstQuotation(f.Reason))
	case crashLogCheck, crashRecoveryCheck, unexpectedExitCheck:
		return crashOfReasons(deciding).symptom()
	case RecoveryTimeCheck:
		return outageOfReason(f)
	}
	s := symptomKindOf(f).symptom(f.Checker, "")
	s.SeenMS = f.SeenMS
	return s
}

// crashOfReasons takes all findings about processes for one crash.
func crashOfReasons(deciding []Finding) *crash {
	c := &crash{isAtStart: hasFailed(deciding, crashRecoveryCheck)}
	for _, checker := range []string{crashLogCheck, crashRecoveryCheck, unexpectedExitCheck} {
		if hasFailed(deciding, checker) {
			c.checkers = append(c.checkers, checker)
		}
	}
	c.Crash = message.OfFailedStart(findingOf(deciding, crashRecoveryCheck).Reason)
	if line := firstQuotation(findingOf(deciding, crashLogCheck).Reason); line != "" {
		c.Crash = message.At([]string{line}, 0)
	}
	firstExit, _, _ := strings.Cut(findingOf(deciding, unexpectedExitCheck).Reason, "; ")
	_, c.status, _ = strings.Cut(firstExit, ": ")
	return c
}

var errorInReason = regexp.MustCompile(`(?:\(--max-recovery\)|be read)[^:]*: (.*)`)

func outageOfReason(f Finding) Symptom {
	switch {
	case strings.HasPrefix(f.Reason, "the restart of "):
		return slowRestart()
	case strings.HasPrefix(f.Reason, "the agreement of "):
		return symptomKind{slowAgreement, "The nodes take too long to agree"}.symptom(f.Checker, "")
	}
	if m := errorInReason.FindStringSubmatch(f.Reason); m != nil {
		wait := model.Wait{IsFailover: f.Guarantee == "failover", IsOver: strings.Contains(f.Reason, ", the limit is ")}
		return outageSymptom(wait, m[1])
	}
	return symptomKind{"outage", "The service does not recover in time"}.symptom(f.Checker, "")
}

func firstQuotation(reason string) string {
	quoted, _ := strconv.QuotedPrefix(reason[max(0, strings.IndexByte(reason, '"')):])
	text, _ := strconv.Unquote(quoted)
	return text
}

// releasedKindOf names a failure in a record from before Finding.Signature and Record.Symptoms. New checkers do not belong here.
func releasedKindOf(f Finding) symptomKind {
	checker := f.Checker
	name := message.OneLine(checker)
	if _, isInvariant := f.Numbers["evaluations"]; isInvariant && f.Guarantee == checker { // it may have the name of a newer checker
		return symptomKind{"invariant: " + name, "The invariant " + name + " is broken"}
	}
	hasOtherRows := checker == EarlierKeysCheck && f.Guarantee != durable && f.Guarantee != ""
	hasOtherIDs := checker == "duplicate" && !strings.Contains(f.Reason, "on one node") // stored findings differ only in their reason
	if hasOtherRows || hasOtherIDs {
		checker = ConvergenceCheck
	}
	switch checker {
	case AckedLostCheck, EarlierKeysCheck, LostAppendsCheck, lostUpdateCheck:
		return symptomKind{dataLoss, "Acknowledged writes are lost"}
	case LostMessagesCheck:
		return symptomKind{dataLoss, "Acknowledged messages are lost"}
	case "crash_durability", "monotonic_reads":
		return symptomKind{dataLoss, "A node loses acknowledged writes"}
	case "under_replicated", "false_ack", "false_ack_degraded":
		return symptomKind{dataLoss, "Acknowledged writes have too few copies"}
	case "stale_read", "read_your_writes", "version_regression":
		return symptomKind{staleRead, "Reads miss acknowledged writes"}
	case "linearizable":
		return symptomKind{staleRead, "Operations are not linearizable"}
	case ConvergenceCheck, CatchesUpCheck, "divergence", "late_replication", "version_divergence", "equal_lists":
		return symptomKind{divergence, "The nodes do not converge"}
	case "resurrected":
		return symptomKind{resurrection, "Deleted keys return"}
	case "corrupted":
		return symptomKind{"corrupted data", "A node has corrupted data"}
	case "corruption_served":
		return symptomKind{"corruption served", "A node serves data from damaged files"}
	case "phantom", "unexpected_messages":
		return symptomKind{"phantom data", "Data appears that was refused or never written"}
	case "duplicate":
		return symptomKind{"duplicate keys", "A key exists twice"}
	case "namespace_leak":
		return symptomKind{"namespace leak", "Rows appear in another namespace"}
	case "isolation":
		return symptomKind{"isolation anomaly", "Transactions break their isolation level"}
	case "repeated_messages":
		return symptomKind{"repeated messages", "Consumed messages are delivered again"}
	case "reordered_messages":
		return symptomKind{"reordered messages", "Messages are delivered out of order"}
	case "offset_conflicts":
		return symptomKind{"offset conflict", "Records do not stay at their offsets"}
	case "growth":
		return symptomKind{"resource leak", "A node's resource usage grows faster than its data"}
	}
	return symptomKind{"check: " + name, "The check " + name + " fails"}
}
