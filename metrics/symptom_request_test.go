package metrics_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/problem"
)

// bank builds the history of an API with a database. Each second has one operation, with one change that is named after it.
type bank struct {
	history.History
	hasKeys bool // its requests mention their operations
	failed  []string
}

const (
	atCredit = "api → db: INSERT INTO credit"
	atDebit  = "api → db: INSERT INTO debit"
)

func newBank(hasKeys bool) *bank {
	b := &bank{hasKeys: hasKeys}
	b.Expectations = history.Expectations{Nodes: 2, Quorum: 1, Family: history.Applications, MaxRecovery: 100 * time.Millisecond}
	b.Expectations.Guarantees.Durable = true
	b.Roles = history.Roles{{Name: "api", Count: 1, Serves: true}, {Name: "db", Count: 1, HoldsData: true}}
	return b.run("credit").run("debit")
}

func (b *bank) now() time.Duration { return time.Duration(len(b.Operations)) * time.Second }

func (b *bank) run(name string) *bank {
	key := fmt.Sprint("chaos-c1.", len(b.Operations))
	at := b.now() + time.Second
	b.Operations = append(b.Operations, history.Operation{
		Index: len(b.Operations), ID: name, Key: key, Invoked: at, Returned: at + 100*time.Millisecond, Outcome: history.OK,
	})
	r := history.Request{To: 1, Name: "INSERT INTO " + name, Sent: at + time.Millisecond, Ended: at + 20*time.Millisecond, Response: history.ResponseOK}
	if b.hasKeys {
		r.Keys = []string{key}
	}
	b.Requests = append(b.Requests, r)
	return b
}

// interrupt takes the response from the request of the last operation.
func (b *bank) interrupt(w history.FaultWindow) *history.Request {
	w.Effective = true
	w.InjectStarted = b.now() + 10*time.Millisecond
	w.ActiveFrom = w.InjectStarted
	w.HealStarted = w.InjectStarted + 20*time.Millisecond
	w.Healed = w.HealStarted
	b.FaultWindows = append(b.FaultWindows, w)
	r := &b.Requests[len(b.Requests)-1]
	r.Response = ""
	return r
}

func (b *bank) loseResponse() *bank {
	hit := history.RequestHit{To: 1, Name: b.Requests[len(b.Requests)-1].Name, Outcome: "response lost"}
	b.interrupt(history.FaultWindow{Fault: "drop_acks", Nodes: []int{0, 1}, Requests: []history.RequestHit{hit}}).Outcome = hit.Outcome
	return b
}

func (b *bank) kill(node int) *bank {
	b.interrupt(history.FaultWindow{Fault: "kill", Nodes: []int{node}, Killed: true})
	return b
}

func (b *bank) alone() *bank {
	b.FaultWindows[len(b.FaultWindows)-1].Alone = true
	return b
}

func (b *bank) cleared() *bank {
	b.FaultWindows[len(b.FaultWindows)-1].Cleared = true
	return b
}

// fail lets the invariant name the last operation.
func (b *bank) fail() *bank {
	b.failed = append(b.failed, b.Operations[len(b.Operations)-1].Key)
	return b
}

func (b *bank) record(known ...metrics.KnownFailure) metrics.Record {
	end := b.now() + time.Second
	broken := history.Evaluation{Began: end, Ended: end, Final: true}
	if len(b.failed) > 0 {
		broken.Offenders = &history.Missing{Count: len(b.failed), Keys: b.failed}
	}
	b.Invariants = []history.Invariant{{Name: "once", Condition: "$acked == .", Evaluations: []history.Evaluation{broken}}}
	finding := metrics.Finding{Checker: "once", Verdict: metrics.Fail, Gating: true, Signature: "invariant: once", Title: "It is broken"}
	r := metrics.NewRecord(cycleInfo(), &b.History, metrics.Fail, []metrics.Finding{finding})
	r.Known = metrics.MatchKnown(known, r)
	return r
}

func entryAt(request string) metrics.KnownFailure {
	return metrics.KnownFailure{Signature: "invariant: once", Scope: metrics.Scope{Request: failure.Request(request)}}
}

func problemsOf(records ...metrics.Record) (lines []string) {
	for _, p := range problem.List(metrics.Summarize(metrics.CampaignInfo{}, records)) {
		lines = append(lines, p.String())
	}
	return lines
}

func TestEachRequestIsAProblemWithAnEntryOfItsOwn(t *testing.T) {
	t.Parallel()
	for _, hasKeys := range []bool{true, false} {
		b := newBank(hasKeys).run("credit").loseResponse().fail().run("debit").loseResponse().fail()
		diff(t, []string{
			"credit breaks once if the response to " + atCredit + " is lost", "debit breaks once if the response to " + atDebit + " is lost",
		}, problemsOf(b.record()))
		var entries []metrics.KnownFailure
		for _, f := range metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{b.record()}).Failures {
			entries = append(entries, f.Entries...)
		}
		diff(t, 2, len(entries))
		diff(t, true, metrics.HasOnlyKnownFailures(b.record(entries...)))
		diff(t, false, metrics.HasOnlyKnownFailures(b.record(entries[0])))
	}
}

func TestEntryForARequestNeedsALinkFromEachFailedOperation(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		*bank
		isKnown bool
	}{
		"a kill interrupts it":                 {newBank(true).run("credit").kill(1).fail(), true},
		"a kill interrupts another request":    {newBank(true).run("credit").kill(1).run("debit").kill(1).fail(), false},
		"an earlier operation fails too":       {newBank(true).fail().run("credit").loseResponse().fail(), false},
		"a later operation fails too":          {newBank(true).run("credit").loseResponse().fail().run("credit").fail(), false},
		"a kill loses an earlier operation":    {newBank(true).run("credit").fail().run("credit").kill(1), false},
		"nothing names the operation":          {newBank(true).run("credit").loseResponse().alone(), true},
		"nothing names it, under load":         {newBank(true).run("credit").loseResponse(), false},
		"nothing names it, in the last round":  {newBank(true).run("debit").loseResponse().cleared().run("credit").loseResponse().alone(), true},
		"nothing names it, among two requests": {newBank(true).run("debit").loseResponse().run("credit").loseResponse(), false},
		"nothing names it, at a kill":          {newBank(true).run("credit").kill(1), false},
	} {
		if got := metrics.HasOnlyKnownFailures(c.record(entryAt(atCredit))); got != c.isKnown {
			t.Errorf("%s: known is %v", name, got)
		}
	}
}

func TestEntryForUnlinkedOperationsNamesItsFault(t *testing.T) {
	t.Parallel()
	diff(t, []string{"It is broken, after drop_acks"}, problemsOf(newBank(true).run("credit").loseResponse().run("debit").fail().record()))
	diff(t, []string{atCredit}, newBank(true).run("credit").loseResponse().fail().run("debit").fail().record().Failures()[0].Met)
	b := newBank(true).run("credit").loseResponse().alone().run("debit").fail()
	entries := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{b.record()}).Failures[0].Entries
	diff(t, []string{"drop_acks"}, entries[0].Faults)
	diff(t, failure.Request(atCredit), entries[0].Request)
	diff(t, true, metrics.HasOnlyKnownFailures(b.record(entries...)))
}

func TestNarrowingDecidesBetweenTheCandidatesOfAKill(t *testing.T) {
	t.Parallel()
	guilty := []metrics.Interruption{{Request: atCredit, Outcome: "response lost", Operation: "credit"}}
	both := append(slices.Clone(guilty), metrics.Interruption{Request: atDebit, Outcome: "request lost"})
	calm := []string{"kill of db", "none"}
	for name, c := range map[string]struct {
		metrics.Narrowing
		requests string
	}{
		"decided":             {metrics.Narrowing{Guilty: guilty, Harmless: []string{atDebit}, Calm: calm}, atCredit},
		"two are guilty":      {metrics.Narrowing{Guilty: both, Calm: calm}, atCredit + atDebit},
		"one is untried":      {metrics.Narrowing{Guilty: guilty, Calm: calm}, ""},
		"none is guilty":      {metrics.Narrowing{Harmless: []string{atCredit, atDebit}, Calm: calm}, ""},
		"the kill is untried": {metrics.Narrowing{Guilty: guilty, Harmless: []string{atDebit}, Calm: calm[1:]}, ""},
		"the load is untried": {metrics.Narrowing{Guilty: guilty, Harmless: []string{atDebit}, Calm: calm[:1]}, ""},
	} {
		c.Known = []metrics.KnownFailure{entryAt(atCredit)}
		r := newBank(false).run("credit").kill(1).record().WithDiagnoses([]metrics.Diagnosis{{Signature: "invariant: once", Narrowing: &c.Narrowing}})
		requests := ""
		for _, s := range r.Failures() {
			requests += string(s.Request)
		}
		if requests != c.requests || metrics.HasOnlyKnownFailures(r) != (requests == atCredit) {
			t.Errorf("%s: traced to %q, with the entries %v", name, requests, r.Known)
		}
	}
}

func TestRequestThatArrivesAfterItsOperationIsACandidate(t *testing.T) {
	t.Parallel()
	for delay, want := range map[time.Duration]int{0: 0, 500 * time.Millisecond: 1} {
		b := newBank(true).run("credit").fail()
		r := b.interrupt(history.FaultWindow{Fault: "partition", Nodes: []int{1}})
		r.Response = history.ResponseOK
		r.Sent += delay
		r.Ended = r.Sent + time.Millisecond
		diff(t, want, len(b.record().Failures()[0].Candidates))
	}
}

func TestFailureWithoutARequestHasItsRole(t *testing.T) {
	t.Parallel()
	atAPI := newBank(true).fail().run("credit").kill(0)
	atDB := newBank(true).fail().run("credit").kill(1)
	diff(t, []string{"It is broken, after kill of api", "It is broken, after kill of db"}, problemsOf(atAPI.record(), atDB.record()))
	entries := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{atAPI.record()}).Failures[0].Entries
	diff(t, true, metrics.HasOnlyKnownFailures(atAPI.record(entries...)))
	diff(t, false, metrics.HasOnlyKnownFailures(atDB.record(entries...)))

	atBoth := newBank(true).fail().run("credit").kill(0)
	atBoth.FaultWindows[0].Nodes = []int{0, 1}
	failures := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{atBoth.record(), atAPI.record()}).Failures
	diff(t, entries, failures[0].Entries)
}

func TestReleasedEntryAcceptsATracedFailure(t *testing.T) {
	t.Parallel()
	released := metrics.KnownFailure{Signature: "invariant: once", Faults: []string{"drop_acks"}, Scope: metrics.Scope{Disk: failure.IntactDisk}}
	diff(t, true, metrics.HasOnlyKnownFailures(newBank(true).run("credit").loseResponse().fail().record(released)))
}

func TestTrustedDiskIsBlamedOnlyForAnEarlierOperation(t *testing.T) {
	t.Parallel()
	justAcknowledged := newBank(true).run("credit").kill(1).fail()
	justAcknowledged.Operations[len(justAcknowledged.Operations)-1].Returned = justAcknowledged.FaultWindows[0].InjectStarted - time.Millisecond
	for b, want := range map[*bank]string{
		newBank(true).fail().run("credit").kill(1): failure.PowerCutDisk,
		newBank(true).run("credit").kill(1).fail(): failure.IntactDisk,
		justAcknowledged: failure.IntactDisk,
	} {
		b.Roles[1].Trusted = true
		b.Requests = nil
		b.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1}
		b.FaultWindows[0].Unsynced = []history.UnsyncedFile{{File: "base/16384"}}
		s := b.record().Failures()[0]
		if s.Disk != want || (s.PowerCut != nil) != (want == failure.PowerCutDisk) {
			t.Errorf("the disk is %s, want %s; the files are %+v", s.Disk, want, s.PowerCut)
		}
	}
}

func TestFailureWithoutAFaultIsNoProblemOfARequest(t *testing.T) {
	t.Parallel()
	hit := newBank(true).run("credit").loseResponse().fail()
	diff(t, []string{"It is broken, without any fault"}, problemsOf(hit.record(), newBank(true).fail().record()))
}

func TestStoredFailureKeepsTheReproducerOfItsRequest(t *testing.T) {
	t.Parallel()
	records := []metrics.Record{newBank(true).run("credit").loseResponse().fail().record(), newBank(true).fail().run("credit").kill(0).record()}
	stored := metrics.Summarize(metrics.CampaignInfo{}, records).Failures
	for i := range stored {
		stored[i].Reproducer = fmt.Sprint(i, ".yaml")
	}
	again := metrics.Summarize(metrics.CampaignInfo{Reproduced: stored}, records).Failures
	diff(t, []string{"0.yaml", "1.yaml"}, []string{again[0].Reproducer, again[1].Reproducer})
}

// outageAt returns a cycle whose outage has been traced to a request.
func outageAt(request string, known ...metrics.KnownFailure) metrics.Record {
	outage := metrics.Symptom{
		Checker: metrics.RecoveryTimeCheck, Signature: "outage: no response", Title: "It does not recover",
		Scope: metrics.Scope{Request: failure.Request(request)}, Interruption: &metrics.Interruption{Request: request, Outcome: "request lost"},
	}
	finding := metrics.Finding{Checker: outage.Checker, Verdict: metrics.Fail, Gating: true}
	r := metrics.Record{Cycle: 1, Verdict: metrics.Fail, Findings: []metrics.Finding{finding}, Symptoms: []metrics.Symptom{outage}}
	r.Known = metrics.MatchKnown(known, r)
	return r
}

func TestOutagesAtThreeRequestsGetOneEntryForTheirLink(t *testing.T) {
	t.Parallel()
	records := []metrics.Record{outageAt(atCredit), outageAt(atDebit)}
	diff(t, 2, len(problemsOf(records...)))
	records = append(records, outageAt("api → db: BEGIN"))
	problems := problem.List(metrics.Summarize(metrics.CampaignInfo{}, records))
	if len(problems) != 1 || len(problems[0].Entries) != 1 {
		t.Fatalf("the problems are %+v", problems)
	}
	entry := problems[0].Entries[0]
	diff(t, failure.Request("api → db: *"), entry.Request)
	diff(t, true, metrics.HasOnlyKnownFailures(outageAt("api → db: COMMIT", entry)))
	diff(t, false, metrics.HasOnlyKnownFailures(outageAt("api → cache: GET *", entry)))
}

func TestOwnRequestIsOnlyACandidateBesideAWorkersHit(t *testing.T) {
	t.Parallel()
	b := newBank(true).run("credit").loseResponse().fail().run("take")
	b.Requests[len(b.Requests)-1].Keys = nil
	b.byWorker().loseResponse().FaultWindows[1].Requests[0].From = workerNode
	const atTake = "worker → db: INSERT INTO take"
	r := b.undoneRecord()
	for want, n := range map[failure.Request]metrics.Narrowing{
		"":       {},
		atTake:   {Guilty: []metrics.Interruption{{Request: atTake}}, Harmless: []string{atCredit}},
		atCredit: {Harmless: []string{atCredit, atTake}},
	} {
		diff(t, want, r.WithDiagnoses([]metrics.Diagnosis{{Signature: "invariant: done", Narrowing: &n}}).Failures()[0].Request)
	}
}

func TestWriteAndItsCommitAreOneProblem(t *testing.T) {
	t.Parallel()
	diff(t, 1, len(problemsOf(outageAt(atCredit), outageAt("api → db: COMMIT after INSERT INTO credit"))))
	diff(t, 2, len(problemsOf(outageAt(atDebit), outageAt("api → db: COMMIT after INSERT INTO credit"))))
}
