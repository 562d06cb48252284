package check

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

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
		Check:      modeled(growth),
		Decisive:   Decisive{Rank: 280, Event: AtFirstFailure, Evidence: Usage},
	}
}

// growth compares the resource usage of each process between its first and its last sample.
func growth(x *model.Model) metrics.Finding {
	gating := x.Expectations.Guarantees.Bounded
	type usage struct{ first, last history.ResourceUsage }
	var processes []usage
	isExternal := map[string]bool{}
	for node := range x.Roles.Size() {
		isExternal[history.NodeName(node)] = x.Roles.Of(node).External
	}
	for _, u := range x.Usage {
		if u.RSSBytes == 0 || x.IsUnhealed(u.At) || isExternal[u.Node] {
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
			f = fail(gating, nil, "the memory of %s grew by %.0f MiB during %d writes", x.Roles.LabelOf(p.first.Node), moreMemory/(1<<20), writes)
		case moreDisk > freeDisk+allowed:
			f = fail(gating, nil, "the files of %s grew by %.0f MiB during %d writes", x.Roles.LabelOf(p.first.Node), moreDisk/(1<<20), writes)
		case moreFiles > freeFiles+writes/writesPerFile:
			f = fail(gating, nil, "%s opened %d more files during %d writes", x.Roles.LabelOf(p.first.Node), moreFiles, writes)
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
