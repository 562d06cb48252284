package check

import (
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func recoveryTimeChecker() Checker {
	return Checker{
		Name:       "recovery_time",
		Definition: "After each fault, a restarted node is ready, nodes agree, and clients get an acknowledgement within the recovery limit.",
		Check:      recoveryTime,
		Decisive:   Decisive{Rank: 290, Event: AtFirstFailure, Evidence: Answers},
	}
}

// recoveryTime measures how long operators wait after a fault until a restarted node accepts requests, the nodes agree, and
// clients get an acknowledgement.
func recoveryTime(x *Cycle) metrics.Finding {
	limit, g := x.Expectations.MaxRecovery, x.Expectations.Guarantees
	gating := limit > 0 && (g.Durable || g.CatchesUp)
	if len(killedNodes(x.History))+len(awayNodes(x.History)) == 0 {
		return NotTested("no fault had an effect")
	}
	longest := struct {
		what string
		time.Duration
	}{}
	measure := func(what string, took time.Duration) time.Duration {
		if took > longest.Duration {
			longest.what, longest.Duration = what, took
		}
		return took
	}
	restart, agreement, outage := time.Duration(0), time.Duration(0), time.Duration(0)
	var unread []int
	for _, r := range x.Restarts {
		if r.Ready != history.Never {
			restart = max(restart, measure("the restart of "+history.NodeName(r.Node), r.Ready-r.Started))
		}
	}
	for _, s := range x.Stages {
		if isSettling := s.Name == string(history.AtSettleA) || s.Name == string(history.AtSettleB); isSettling && !waitsForPrimary(x.History, s.Began) {
			took, unreadable := agreementTime(x.History, s)
			if unread = append(unread, unreadable...); len(unreadable) == 0 {
				agreement = max(agreement, measure("the agreement of the nodes", took))
			}
		}
	}
	outageNumber := ""
	killed := killedNodes(x.History)
	hasQuorum := len(x.Holding(killed...)) >= x.Expectations.Quorum && len(x.Serving(killed...)) > 0
	beforeReturn := x.Operations // the time of a failover does not include the restart
	if x.Expectations.HasProbes() {
		beforeReturn = slices.DeleteFunc(slices.Clone(x.Operations), func(op history.Operation) bool { return x.IsRecoveryProbe(&op) })
		for _, r := range append(refusals(x.History), intervalRefusals(x.History)...) {
			measure(r.what, r.took)
		}
	}
	for _, w := range x.FaultWindows {
		took, writes, acked := outageAfter(beforeReturn, w, func(from, to time.Duration) time.Duration { return to - from })
		judged := took
		switch { // the harness decides when killed nodes return
		case x.Expectations.HasProbes():
			judged, _, _ = outageAfter(beforeReturn, w, func(from, to time.Duration) time.Duration { return serviceTime(x.History, from, to) })
		case g.ManualFailover:
			judged, _, _ = outageAfter(x.Operations, w, func(from, to time.Duration) time.Duration { return to - from - downtime(x.History, from, to) })
		}
		measure("the next acknowledgement after "+w.Fault, judged)
		switch {
		case !writes || !acked && !hasQuorum: // nothing was or could be acknowledged
			continue
		case !acked:
			outageNumber = metrics.NoFailoverNumber
		case outageNumber == "":
			outageNumber = metrics.FailoverNumber
		}
		outage = max(outage, took)
	}
	f := pass(gating)
	refused, refusedReason := refusedKind(x.History)
	switch silent := unreadableAtEnd(x.History); {
	case len(refused) > 0:
		f = withOperations(fail(gating, nil, "%s", refusedReason), x.History, refused)
	case silent != nil && longest.Duration <= limit:
		f = fail(gating, nil, "%s was running, but could still not be read %v after the faults: %s",
			history.NodeName(silent.Node), (silent.Ended - x.UndisturbedFrom(silent.Ended)).Round(time.Millisecond), silent.Error)
	case limit > 0 && longest.Duration > limit && x.Interrupted:
		f = inconclusive(gating, "the cycle was interrupted")
	case limit > 0 && longest.Duration > limit:
		f = fail(gating, nil, "%s took %v, the limit is %v (--max-recovery)", longest.what, longest.Round(time.Millisecond), limit)
	case len(unread) > 0:
		slices.Sort(unread)
		f = inconclusive(gating, "%s could not be read when the nodes had to agree", nodeNames(slices.Compact(unread)))
	}
	f = withNumber(f, "restart_ms", metrics.Milliseconds(restart))
	if len(unread) == 0 {
		f = withNumber(f, "agreement_ms", metrics.Milliseconds(agreement))
	}
	if outageNumber != "" {
		f = withNumber(f, outageNumber, metrics.Milliseconds(outage))
	}
	return f
}

// agreementTime returns how long the nodes took to agree. The reading that shows it does not count, because it may be slow. If
// nodes could not be read, it returns them instead: they may have agreed long before.
func agreementTime(h *history.History, s history.StageInterval) (took time.Duration, unreadable []int) {
	agreed := s.Began
	isRead := false
	for i := range h.Observations {
		o := &h.Observations[i]
		if string(o.Stage) != s.Name || o.Began < s.Began || o.Began > s.Ended { // a cycle may have several such stages
			continue
		}
		if !o.Readable() {
			unreadable = append(unreadable, o.Node)
		}
		agreed, isRead = max(agreed, o.Began), true
	}
	if !isRead {
		return s.Ended - s.Began, nil
	}
	return agreed - s.Began, unreadable
}

// outageAfter returns how long clients had to wait for an acknowledgement after a fault ended. After a kill, it counts from the
// kill. It also reports whether writes ended after the fault, and whether one of them was acknowledged. The function between
// measures the time between two moments.
func outageAfter(operations []history.Operation, w history.FaultWindow, between func(from, to time.Duration) time.Duration) (outage time.Duration, writes, acked bool) {
	if !w.HasInterval() || !w.IsHealed() {
		return 0, false, false
	}
	var next *history.Operation // the first one that was acknowledged
	for i := range operations {
		op := &operations[i]
		if op.Kind != history.Read && op.Outcome == history.OK && op.Returned > w.Healed && (next == nil || op.Returned < next.Returned) {
			next = op
		}
	}
	until := history.Unbounded
	if next != nil {
		outage, until = between(max(next.Invoked, w.Healed), next.Returned), next.Returned
	}
	for i := range operations {
		op := &operations[i]
		if op.Kind != history.Read && op.Outcome != history.OK && op.Returned > w.Healed && op.Returned < until {
			outage = max(outage, between(w.Healed, op.Returned))
		}
	}
	return outage, next != nil || outage > 0, next != nil
}

// Limits of the resources that a node may need beyond its data. A healthy server stays far below them: its caches have a fixed size.
const (
	freeMemory    = 128 << 20 // bytes that a node may grow by in any case
	freeDisk      = 128 << 20
	freeFiles     = 200
	writesPerFile = 5        // a node may open one more file per so many writes
	bytesPerWrite = 16 << 10 // including indexes and logs; few rows are larger
)

func growthChecker() Checker {
	return Checker{
		Name:       "growth",
		Definition: "The memory, the files and the open files of a node do not grow much faster than its data.",
		Guarantee:  "bounded",
		Check:      growth,
		Decisive:   Decisive{Rank: 280, Event: AtFirstFailure, Evidence: Usage},
	}
}

// growth compares the resource usage of each process between its first and its last sample.
func growth(x *Cycle) metrics.Finding {
	gating := x.Expectations.Guarantees.Bounded
	type usage struct{ first, last history.ResourceUsage }
	var processes []usage
	for _, u := range x.Usage {
		if u.RSSBytes == 0 {
			continue
		}
		i := slices.IndexFunc(processes, func(p usage) bool { return p.first.PID == u.PID && p.first.Node == u.Node })
		if i < 0 {
			processes = append(processes, usage{first: u})
			i = len(processes) - 1
		}
		processes[i].last = u
	}
	f := pass(gating)
	tested, memory, disk, files := false, 0.0, 0.0, 0
	for _, p := range processes {
		writes := 0
		for i := range x.Operations {
			if op := &x.Operations[i]; op.Kind != history.Read && op.Returned > p.first.At && op.Returned <= p.last.At {
				writes++
			}
		}
		if writes == 0 {
			continue
		}
		tested = true
		moreMemory, moreDisk := grown(p.first.RSSBytes, p.last.RSSBytes), grown(p.first.DiskBytes, p.last.DiskBytes)
		moreFiles := p.last.OpenFiles - p.first.OpenFiles
		memory, disk, files = max(memory, moreMemory), max(disk, moreDisk), max(files, moreFiles)
		allowed := float64(writes * bytesPerWrite)
		switch {
		case moreMemory > freeMemory+allowed:
			f = fail(gating, nil, "the memory of %s grew by %.0f MiB during %d writes", p.first.Node, moreMemory/(1<<20), writes)
		case moreDisk > freeDisk+allowed:
			f = fail(gating, nil, "the files of %s grew by %.0f MiB during %d writes", p.first.Node, moreDisk/(1<<20), writes)
		case moreFiles > freeFiles+writes/writesPerFile:
			f = fail(gating, nil, "%s opened %d more files during %d writes", p.first.Node, moreFiles, writes)
		}
	}
	if !tested {
		return NotTested("no node was measured before and after a write")
	}
	f = withNumber(f, "memory_mib", memory/(1<<20))
	f = withNumber(f, "disk_mib", disk/(1<<20))
	return withNumber(f, "files", files)
}

func grown(before, after uint64) float64 { return max(0, float64(after)-float64(before)) }
