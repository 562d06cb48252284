package metrics_test

import (
	"testing"
	"time"

	"chaosctl/internal/input/storedfile"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/problem"
)

// failingAt returns a cycle in which an operation fails after the lost response to its insert into a table.
func failingAt(operation, table string) *bank {
	b := newBank(true).run(table)
	b.Operations[len(b.Operations)-1].ID = operation
	return b.loseResponse().fail()
}

func onlyProblem(t *testing.T, records ...metrics.Record) problem.Problem {
	t.Helper()
	problems := problem.List(metrics.Summarize(metrics.CampaignInfo{}, records))
	if len(problems) != 1 || len(problems[0].Entries) != 1 {
		t.Fatalf("want one problem with one entry: %+v", problems)
	}
	return problems[0]
}

func TestEntryAcceptsNoOtherOperationAtItsRequest(t *testing.T) {
	t.Parallel()
	entry := onlyProblem(t, failingAt("credit", "audit").record()).Entries[0]
	diff(t, true, metrics.HasOnlyKnownFailures(failingAt("credit", "audit").record(entry)))
	diff(t, false, metrics.HasOnlyKnownFailures(failingAt("credit", "other").record(entry)))
	diff(t, false, metrics.HasOnlyKnownFailures(failingAt("refund", "audit").record(entry)))

	for operation, isKnown := range map[string]bool{"credit": true, "refund": false} {
		killed := newBank(true).run("audit").kill(1).fail()
		killed.Operations[len(killed.Operations)-1].ID = operation
		diff(t, isKnown, metrics.HasOnlyKnownFailures(killed.record(entry)))
	}
}

func TestRequestsOfOneOperationAreOneProblem(t *testing.T) {
	t.Parallel()
	p := onlyProblem(t, failingAt("order", "carts").record(), failingAt("order", "items").record())
	diff(t, []string{"api → db: INSERT INTO items"}, p.OtherRequests())
	diff(t, true, metrics.HasOnlyKnownFailures(failingAt("order", "stock").record(p.Entries...)))
	diff(t, false, metrics.HasOnlyKnownFailures(failingAt("refund", "items").record(p.Entries...)))
	diff(t, false, metrics.HasOnlyKnownFailures(failingAt("", "items").record(p.Entries...)))
	diff(t, false, metrics.HasOnlyKnownFailures(newBank(true).run("order").fail().record(p.Entries...)))
}

func TestEntryForTwoOperationsGetsItsReplacements(t *testing.T) {
	t.Parallel()
	wide := entryAt("api → db: INSERT INTO audit")
	records := []metrics.Record{failingAt("credit", "audit").record(wide), failingAt("refund", "audit").record(wide)}
	credit, refund := wide, wide
	credit.Operation, refund.Operation = "credit", "refund"
	summary := metrics.Summarize(metrics.CampaignInfo{Known: []metrics.KnownFailure{wide}}, records)
	diff(t, []metrics.KnownFailure{credit, refund}, summary.Known[0].Narrower)
}

func TestEntryForAFaultAcceptsNoEarlierFailure(t *testing.T) {
	t.Parallel()
	r := cycleWith("kill", "few")
	r.Format = storedfile.Format
	r.Symptoms[0] = metrics.Symptom{Signature: "invariant: few", Checker: "few", SeenMS: 500, Suspects: []int{}}
	for fault, want := range map[string]int{"none": 1, "kill": 0} {
		diff(t, want, len(metrics.MatchKnown([]metrics.KnownFailure{{Signature: "invariant: few", Faults: []string{fault}}}, r)))
	}
}

// readingBack returns a cycle whose last operation cannot be read back.
func readingBack(missing history.Missing, response string, isInOutage bool) metrics.Record {
	b := newBank(true).run("credit").loseResponse()
	end := b.now() + time.Second
	missing.Count, missing.Keys = 1, []string{b.Operations[len(b.Operations)-1].Key}
	broken := history.Evaluation{Began: end, Ended: end, Final: true, Missing: &missing, Detail: response}
	b.Invariants = []history.Invariant{{Name: "once", Each: "credit", Evaluations: []history.Evaluation{broken}}}
	findings := []metrics.Finding{{Checker: "once", Verdict: metrics.Fail, Gating: true, Signature: "invariant: once"}}
	if isInOutage {
		wait := history.LivenessWait{Operation: "credit", From: end - time.Second/2, Until: end, Error: response}
		for at := wait.From; at < wait.Until; at += 10 * time.Millisecond {
			wait.Attempts = append(wait.Attempts, at)
		}
		b.Liveness = []history.LivenessCheck{{Began: wait.From, Ended: end, Waits: []history.LivenessWait{wait}}}
		findings = append(findings, metrics.Finding{Checker: metrics.RecoveryTimeCheck, Verdict: metrics.Fail, Gating: true})
	}
	return metrics.NewRecord(cycleInfo(), &b.History, metrics.Fail, findings)
}

func TestSurplusIsNoLoss(t *testing.T) {
	t.Parallel()
	s := readingBack(history.Missing{Surplus: 1}, "2", false).Failures()[0]
	diff(t, "surplus: the one write that was acknowledged at 3.100; the first response was 2", s.Loss.String())
}

func TestEntryForASurplusAcceptsNoLoss(t *testing.T) {
	t.Parallel()
	doubled := readingBack(history.Missing{Surplus: 1}, "2", false)
	entries := onlyProblem(t, doubled).Entries
	diff(t, 1, len(metrics.MatchKnown(entries, doubled)))
	diff(t, 0, len(metrics.MatchKnown(entries, readingBack(history.Missing{}, "0", false))))

	released := metrics.KnownFailure{Signature: "invariant: once", Faults: []string{"drop_acks"}, Scope: metrics.Scope{Writes: failure.NewestWrites}}
	diff(t, 1, len(metrics.MatchKnown([]metrics.KnownFailure{released}, doubled)))
}

func TestServerErrorsShowNoLoss(t *testing.T) {
	t.Parallel()
	s := readingBack(history.Missing{Unanswered: 1}, "status 503", false).Failures()[0]
	diff(t, true, s.Loss == nil && s.Stall == nil)
}

func TestOutageExplainsRefusedReadBacks(t *testing.T) {
	t.Parallel()
	refused := readingBack(history.Missing{Refused: 1}, "status 403: no", true).Failures()
	diff(t, 1, len(refused))
	diff(t, []string{"once"}, refused[0].Following)
	diff(t, 2, len(readingBack(history.Missing{}, "status 404: no", true).Failures()))
}

// retriedAfterStop returns a cycle whose last operation finds the database down, and then sends its request once.
func retriedAfterStop(operation string) *bank {
	b := newBank(true).run("stock").kill(1)
	b.Operations[len(b.Operations)-1].ID = operation
	r := &b.Requests[len(b.Requests)-1]
	r.Sent = b.FaultWindows[0].Healed + 10*time.Millisecond
	r.Ended = r.Sent + time.Millisecond
	r.Response = history.ResponseOK
	return b.fail()
}

func TestEntryForAnOperationAcceptsItsFailureWhileTheServerIsDown(t *testing.T) {
	t.Parallel()
	entries := onlyProblem(t, failingAt("order", "carts").record(), failingAt("order", "items").record()).Entries
	diff(t, true, metrics.HasOnlyKnownFailures(retriedAfterStop("order").record(entries...)))
	diff(t, false, metrics.HasOnlyKnownFailures(retriedAfterStop("refund").record(entries...)))
	diff(t, false, metrics.HasOnlyKnownFailures(newBank(true).run("order").fail().run("debit").kill(1).record(entries...)))
}

func TestStopOfTheServerJoinsTheProblemOfItsOperation(t *testing.T) {
	t.Parallel()
	records := []metrics.Record{failingAt("order", "carts").record(), failingAt("order", "items").record()}
	var n metrics.Narrowing
	for _, r := range records {
		n.Guilty = append(n.Guilty, *r.Failures()[0].Interruption)
	}
	diagnoses := []metrics.Diagnosis{{Signature: "invariant: once", Narrowing: &n}}
	onlyProblem(t, append(records, retriedAfterStop("order").record().WithDiagnoses(diagnoses))...)
	diff(t, 2, len(problemsOf(append(records, retriedAfterStop("refund").record().WithDiagnoses(diagnoses))...)))
}

func TestEntryForAFaultAcceptsNoFailureThatATrialShowsWithoutIt(t *testing.T) {
	t.Parallel()
	r := newBank(true).fail().run("credit").kill(0).record(metrics.KnownFailure{Signature: "invariant: once", Faults: []string{"kill"}})
	diff(t, true, metrics.HasOnlyKnownFailures(r))
	cases := []metrics.Symptom{r.Failures()[0], newBank(true).fail().record().Failures()[0]}
	r = r.WithDiagnoses([]metrics.Diagnosis{{Schedule: r.FaultSpec, Signature: "invariant: once", Cases: cases}})
	diff(t, []string{"It is broken, without any fault"}, problemsOf(r))
}

func TestOperationNamedAllIsNoTotalOutage(t *testing.T) {
	t.Parallel()
	p := onlyProblem(t, failingAt("all", "audit").record())
	diff(t, "'all' breaks once", p.Title)
	diff(t, "'all'", p.Entries[0].Operation)
	diff(t, true, metrics.HasOnlyKnownFailures(failingAt("all", "audit").record(p.Entries...)))
	diff(t, false, metrics.HasOnlyKnownFailures(failingAt("refund", "audit").record(p.Entries...)))
}

func TestTrustedDiskIsNotBlamedForDataThatIsThere(t *testing.T) {
	t.Parallel()
	for response, isBlamed := range map[string]bool{"status 404": true, "2": false, `{"state": "pending"}`: false} {
		b := newBank(true).run("debit").kill(1)
		b.Roles[1].Trusted = true
		b.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1}
		b.FaultWindows[0].Unsynced = []history.UnsyncedFile{{File: "base/16384"}}
		missing := &history.Missing{Count: 1, Keys: []string{b.Operations[0].Key}}
		if response == "2" {
			missing.Surplus = 1
		}
		broken := history.Evaluation{Began: time.Minute, Ended: time.Minute, Final: true, Missing: missing, Detail: response}
		b.Invariants = []history.Invariant{{Name: "once", Each: "credit", Evaluations: []history.Evaluation{broken}}}
		finding := metrics.Finding{Checker: "once", Verdict: metrics.Fail, Gating: true, Signature: "invariant: once"}
		s := metrics.NewRecord(cycleInfo(), &b.History, metrics.Fail, []metrics.Finding{finding}).Failures()[0]
		if (s.PowerCut != nil) != isBlamed || (s.Disk == failure.PowerCutDisk) != isBlamed {
			t.Errorf("%s: the disk is %s, and the files are %+v", response, s.Disk, s.PowerCut)
		}
	}
}

func TestUntracedFailureJoinsTheOperationOfItsCandidates(t *testing.T) {
	t.Parallel()
	s := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{failingAt("order", "carts").record(), failingAt("order", "items").record()})
	guilty := string(s.Failures[0].Request)
	for name, test := range map[string]struct {
		request, operation, disk string
		problems                 int
	}{
		"a guilty request":  {request: guilty, problems: 1},
		"another request":   {request: "api → db: DELETE FROM sessions", problems: 2},
		"another operation": {request: guilty, operation: "refund", problems: 2},
		"a loss":            {request: guilty, disk: failure.PowerCutDisk, problems: 2},
	} {
		cut := metrics.Failure{
			Verdict: metrics.Fail, Signature: "invariant: once", Checker: "once", Scope: metrics.Scope{Disk: test.disk},
			Cause:      metrics.Attribution{Faults: []string{"power_cut"}, Harshness: 3},
			Candidates: []metrics.Candidates{{Requests: []string{test.request}, Operation: test.operation}},
		}
		if got := problem.List(metrics.Summary{Failures: append([]metrics.Failure{cut}, s.Failures...)}); len(got) != test.problems {
			t.Errorf("%s: got the problems %v", name, got)
		}
	}
}

func TestRaceAndFaultHaveEntriesOfTheirOwn(t *testing.T) {
	t.Parallel()
	racingAt := func(table string) *bank {
		b := failingAt("order", table)
		order := history.OperationStep{Operation: "order", Number: 1}
		last := history.Race{Pair: history.Pair{First: order, Second: order}, Request: "api → db: INSERT INTO " + table}
		b.FaultWindows[0].Races = &history.Races{Last: last}
		return b
	}
	ofRace := onlyProblem(t, racingAt("carts").record(), racingAt("items").record()).Entries
	ofFaults := onlyProblem(t, failingAt("order", "carts").record(), failingAt("order", "items").record()).Entries
	diff(t, failure.RaceWith(1, "order", 1), ofRace[0].Request)
	diff(t, true, metrics.HasOnlyKnownFailures(racingAt("stock").record(ofRace...)))
	diff(t, false, metrics.HasOnlyKnownFailures(racingAt("carts").record(ofFaults...)))
	diff(t, false, metrics.HasOnlyKnownFailures(failingAt("order", "carts").record(ofRace...)))
}
