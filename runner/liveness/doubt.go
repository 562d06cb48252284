package liveness

import (
	"math"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
	"chaosctl/runner/load"
)

const (
	// A service is suspect of failing twice as often as usual, and a further share of its requests.
	extraShare = 0.05
	// leastUsualShare is assumed for a service that has never failed.
	leastUsualShare = 0.002
	// usualConfidence belongs to the lower bound of the usual share, so that one early error excuses no later ones.
	usualConfidence = 0.9
	// clearingOdds is how much better the usual share must explain the responses than the suspected one.
	clearingOdds = 25
	// maxDoubt bounds the cost of a service that has failed for a while and then recovered.
	maxDoubt = 300
)

// Usual holds the results of each operation without faults. It decides only how long a sample lasts, never a verdict.
type Usual map[string]usualResults

type usualResults struct {
	history.Rate

	refusals map[int]string // the words of each status, or "" if they vary
}

// learn adds the planned operations of a cluster that has had no fault. It leaves out probes, with which a survey overloads a service.
func (u Usual) learn(operations []history.Operation, step load.Step) {
	usual := u[step.Operation]
	for _, op := range operations {
		if !isAttemptOf(op, step) {
			continue
		}
		if !op.Probe {
			usual.Add(op.IsServerError())
		}
		if op.Outcome != history.OK && !op.IsServerError() {
			usual.addRefusal(op.Code, wordsOf(describe(cluster.WriteResult{Outcome: cluster.Refused, Code: op.Code, Body: op.Error})))
		}
	}
	u[step.Operation] = usual
}

func (u *usualResults) addRefusal(status int, words string) {
	if u.refusals == nil {
		u.refusals = map[int]string{}
	}
	if earlier, isKnown := u.refusals[status]; isKnown && earlier != words {
		words = ""
	}
	u.refusals[status] = words
}

// hasRefusal reports whether a refusal is usual. "409: sold out" does not make "409: lock is held" usual.
func (u *usualResults) hasRefusal(r result) bool {
	words, isKnown := u.refusals[r.code]
	return isKnown && (words == "" || words == wordsOf(r.problem))
}

// isAttemptOf reports whether an operation of the history says something about a step. Only applications name their operations there.
func isAttemptOf(op history.Operation, step load.Step) bool {
	if step.HasUsers {
		return op.ID == step.Operation
	}
	return step.IsRead == (op.Kind == history.Read)
}

// doubt counts the successes that an operation needs to show that it fails no more often than usual. It is Wald's sequential test, in
// units of one success.
//
// Suppose that a service has never failed before the faults. One failure then costs 62 successes, so the doubt grows for ever if one
// request in twenty fails. If 5 % of its requests usually fail, a failure costs only 10, and the same share soon clears the doubt.
type doubt struct {
	owed    float64
	penalty float64 // for a failure
	full    float64 // clears a suspicion
}

func newDoubt(usual history.Rate) doubt {
	share := max(leastUsualShare, stats.LowerBound(usual.Failed, usual.Sent, usualConfidence))
	suspected := min(2*share+extraShare, (1+share)/2)
	perSuccess := math.Log((1 - share) / (1 - suspected))
	return doubt{penalty: math.Log(suspected/share) / perSuccess, full: math.Log(clearingOdds) / perSuccess}
}

func (d *doubt) addSuccess() { d.owed = max(0, d.owed-1) }

// addFailure takes the number of requests that a sample has sent so far. Early failures cost little, because a correct pool may fail
// once for each connection that a fault has closed.
func (d *doubt) addFailure(sent int) {
	d.owed = max(d.owed, min(d.owed+d.penalty, d.full+2*float64(sent), maxDoubt))
}
