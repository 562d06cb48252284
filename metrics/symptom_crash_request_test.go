package metrics_test

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/problem"
)

// crash lets the API exit after the last operation. The function may be empty.
func (b *bank) crash(message, function string, known ...metrics.KnownFailure) metrics.Record {
	b.Exits = []history.Exit{{At: b.now() + 50*time.Millisecond, Status: "exit status 1", Message: message, Frame: function}}
	finding := metrics.Finding{Checker: "unexpected_exit", Verdict: metrics.Fail, Gating: true}
	r := metrics.NewRecord(cycleInfo(), &b.History, metrics.Fail, []metrics.Finding{finding})
	r.Known = metrics.MatchKnown(known, r)
	return r
}

func hitAt(operation string) *bank { return newBank(true).run(operation).loseResponse() }

// onlyEntry returns that of the only problem of some cycles.
func onlyEntry(t *testing.T, records ...metrics.Record) metrics.KnownFailure {
	t.Helper()
	problems := problem.List(metrics.Summarize(metrics.CampaignInfo{}, records))
	if len(problems) != 1 || len(problems[0].Entries) != 1 {
		t.Fatalf("the problems are %+v", problems)
	}
	return problems[0].Entries[0]
}

func TestCrashAtOneRequestHasOneEntryForAllMessages(t *testing.T) {
	t.Parallel()
	for _, function := range []string{"", "book"} {
		entry := onlyEntry(t, hitAt("credit").crash("connection reset", function), hitAt("credit").crash("deadlock detected", function))
		diff(t, failure.Request(atCredit), entry.Request)
		diff(t, true, metrics.HasOnlyKnownFailures(hitAt("credit").crash("out of memory", function, entry)))
		diff(t, false, metrics.HasOnlyKnownFailures(hitAt("debit").crash("connection reset", function, entry)))
		diff(t, false, metrics.HasOnlyKnownFailures(hitAt("credit").crash("connection reset", "audit", entry)))
		diff(t, false, metrics.HasOnlyKnownFailures(newBank(true).crash("connection reset", function, entry)))
	}
}

func TestFunctionLinksACrashAtAKillToItsRequest(t *testing.T) {
	t.Parallel()
	killed := func() *bank { return newBank(true).run("credit").kill(1) }
	entry := onlyEntry(t, killed().crash("server closed", "book"), hitAt("credit").crash("connection reset", "book"))
	diff(t, metrics.Signature("crash: * (in book)"), entry.Signature)
	diff(t, true, metrics.HasOnlyKnownFailures(killed().crash("server closed", "book", entry)))
	diff(t, false, metrics.HasOnlyKnownFailures(killed().crash("server closed", "audit", entry)))
}

func TestEntryForAnUntracedCrashInALibraryHidesNoRequest(t *testing.T) {
	t.Parallel()
	entry := onlyEntry(t, newBank(true).run("credit").kill(1).crash("timed out", ""))
	diff(t, []string{"kill"}, entry.Faults)
	diff(t, false, metrics.HasOnlyKnownFailures(hitAt("debit").crash("timed out", "", entry)))
}

func TestCrashNeedsNoControlForTheDiskOfATrustedRole(t *testing.T) {
	t.Parallel()
	for isTrusted, want := range map[bool]int{true: 1, false: 2} {
		b := newBank(true).run("credit")
		b.Roles[1].Trusted = isTrusted
		b.interrupt(history.FaultWindow{Fault: "disk_full", Nodes: []int{1}, DiskFailed: true})
		r := b.crash("timed out", "")
		diff(t, want, len(metrics.Controls(r, r.Failures()[0])))
	}
}

func TestCrashBelongsToAGuiltyRequestThatSharesTheConnectionOfTheHit(t *testing.T) {
	t.Parallel()
	b := hitAt("credit")
	behind := b.Requests[len(b.Requests)-1]
	behind.Name = "INSERT INTO debit"
	behind.Outcome = ""
	b.Requests = append(b.Requests, behind)
	r := b.crash("timed out", "")
	for want, n := range map[failure.Request]metrics.Narrowing{
		atDebit:  {Guilty: []metrics.Interruption{{Request: atDebit}}, Harmless: []string{atCredit}},
		atCredit: {Harmless: []string{atDebit}},
	} {
		diff(t, want, r.WithDiagnoses([]metrics.Diagnosis{{Signature: "crash: *", Narrowing: &n}}).Failures()[0].Request)
	}
}
