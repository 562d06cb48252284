package metrics_test

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

const (
	workerNode   = 2
	workerCredit = "worker → db: INSERT INTO credit"
)

// silence lets a worker send the request of the last operation, and gives that no response.
func (b *bank) silence(isAwaited bool) *bank {
	hit := history.RequestHit{From: workerNode, To: 1, Name: b.Requests[len(b.Requests)-1].Name, Outcome: "response never sent"}
	r := b.interrupt(history.FaultWindow{Fault: "drop_acks(response=never)", Nodes: []int{1, workerNode}, Requests: []history.RequestHit{hit}})
	r.From = workerNode
	r.Outcome = hit.Outcome
	r.Ended = history.Never
	r.IsAwaited = isAwaited
	return b
}

func (b *bank) byWorker() *bank {
	b.Requests[len(b.Requests)-1].From = workerNode
	return b
}

// undoneWork returns the failure of an invariant that holds eventually.
func (b *bank) undoneWork() metrics.Symptom { return b.undoneRecord().Failures()[0] }

func (b *bank) undoneRecord() metrics.Record {
	b.Expectations.Nodes = 3
	b.Roles = append(b.Roles, history.Role{Name: "worker", Count: 1})
	end := b.now() + time.Minute
	broken := history.Evaluation{Began: end, Ended: end, Final: true, Offenders: &history.Missing{Count: len(b.failed), Keys: b.failed}}
	b.Invariants = []history.Invariant{{Name: "done", Eventually: true, Evaluations: []history.Evaluation{broken}}}
	finding := metrics.Finding{Checker: "done", Verdict: metrics.Fail, Gating: true, Signature: "invariant: done"}
	return metrics.NewRecord(cycleInfo(), &b.History, metrics.Fail, []metrics.Finding{finding})
}

func TestHangBelongsToTheRequestThatIsStillAwaited(t *testing.T) {
	t.Parallel()
	silenced := func(isAwaited bool) *bank {
		return newBank(true).run("debit").silence(false).run("credit").silence(isAwaited)
	}
	for name, c := range map[string]struct {
		*bank
		request failure.Request
	}{
		"only one has no timeout":   {silenced(true).run("credit").fail(), workerCredit},
		"both have a timeout":       {silenced(false).run("credit").fail(), ""},
		"the worker goes on":        {silenced(true).run("credit").fail().run("credit").byWorker(), ""},
		"other work remains undone": {silenced(true).run("debit").fail(), ""},
	} {
		if got := c.undoneWork().Request; got != c.request {
			t.Errorf("%s: the request is %q, want %q", name, got, c.request)
		}
	}
}

func TestAwaitedRequestIsOnlyACandidateOfAFaultOnLinks(t *testing.T) {
	t.Parallel()
	b := newBank(true).run("credit").silence(true)
	b.Requests[len(b.Requests)-1].Outcome = ""
	b.FaultWindows[0].Fault = "reset_connections(silent=true)"
	b.FaultWindows[0].Requests = nil
	s := b.run("credit").fail().undoneWork()
	diff(t, failure.Request(""), s.Request)
	diff(t, []string{workerCredit}, s.Awaited)
	diff(t, []metrics.Candidates{{Requests: s.Awaited, Own: s.Awaited}}, s.Candidates)
}

func TestJobInHandLinksAKillToTheWorker(t *testing.T) {
	t.Parallel()
	for _, isTaken := range []bool{true, false} {
		b := newBank(true).run("credit").fail()
		pop := history.Request{From: workerNode, To: 1, Name: "LPOP jobs", Sent: b.now() + 900*time.Millisecond, Response: history.ResponseOK}
		pop.Ended = pop.Sent + time.Millisecond
		if isTaken {
			pop.Took = b.failed
		}
		b.Requests = append(b.Requests, pop)
		diff(t, !isTaken, b.run("debit").kill(1).undoneWork().Candidates[0].IsBlind)
	}
}
