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
