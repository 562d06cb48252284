package main

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// bug is a known bug in a published version, or a planted one.
type bug struct {
	name string
	target
	fixed string // a version without it; empty if there is none to build
	set   string
	shows func(cycle) bool
}

// seedCount returns how many searches a bug gets.
func (b bug) seedCount(o options) int {
	if b.set == billing {
		return cmp.Or(o.seeds, 2)
	}
	return cmp.Or(o.seeds, 1)
}

// twin returns the same service without the bug.
func (b bug) twin() target {
	t := b.target
	t.version = b.fixed
	if t.planted != "" {
		t.planted = noBug
	}
	return t
}

func (b bug) isSelected(o options) bool { return o.bugs.MatchString(b.set + "/" + b.name) }

// anyFailure is the symptom of a bug whose twin decides.
func anyFailure(cycle) bool { return true }

// The sets of published bugs. The search is expected to find those of the first.
const (
	publicSet = "public"
	rareSet   = "rare"
)

const newestEtcd = "3.7.5"

func publishedBugs() []bug {
	const etcd, nats = newestEtcd, "2.15.3"
	return []bug{
		{"etcd#14370", target{system: "etcd", version: "3.5.1", isSingleNode: true}, etcd, publicSet, func(c cycle) bool {
			return c.fails("acked_lost|lost_update")
		}},
		{"etcd#13766", target{system: "etcd", version: "3.5.1"}, etcd, publicSet, func(c cycle) bool {
			return c.fails("divergence") && c.has(history.FaultWindow.MayLeaveDown) && !c.crashedIn("defragment")
		}},
		// 3.5.1 has it, too, but there the bug above also shifts revisions.
		{"etcd#14685", target{system: "etcd", version: "3.5.5"}, etcd, publicSet, func(c cycle) bool {
			return c.fails("version_divergence") && c.crashedIn("defragment")
		}},
		{"nats#4710", target{system: "nats", version: "2.9.10"}, nats, publicSet, func(c cycle) bool {
			return c.fails("divergence") && !c.has(harmsDisk)
		}},
		// Each has the newest version with the bug, so that the others do not cause its symptom.
		{"etcd#15220", target{system: "etcd", version: "3.5.7"}, etcd, publicSet, func(c cycle) bool { return c.fails("watch_progress") }},
		{"etcd#18089", target{system: "etcd", version: "3.5.15"}, etcd, publicSet, func(c cycle) bool {
			return c.failsWith("watch_gaps", "never got the delete") && c.has(named("compact"))
		}},
		{"etcd#15247", target{system: "etcd", version: "3.5.12"}, etcd, publicSet, func(c cycle) bool {
			stops := func(w history.FaultWindow) bool { return len(w.Stopped) > 0 || w.Held } // the newest version has that variant too
			return c.fails("lock_renewal|lock_exclusion") && c.has(named("slow_disk")) && !c.has(stops)
		}},

		{"etcd#15271", target{system: "etcd", version: "3.5.7"}, etcd, rareSet, func(c cycle) bool {
			return c.failsWith("watch_repeats", "a second time")
		}},
		{"etcd#20221", target{system: "etcd", version: "3.5.15"}, etcd, rareSet, func(c cycle) bool { return c.fails("watch_repeats") }},
		{"etcd#17780", target{system: "etcd", version: "3.5.5"}, etcd, rareSet, func(c cycle) bool {
			return c.fails("version_.*") && !c.fails("divergence") && c.has(named("compact")) && !c.has(named("defragment")) // #14685 may strike just after it
		}},
		{"etcd#20271", target{system: "etcd", version: "3.5.5"}, etcd, rareSet, func(c cycle) bool {
			return c.failsWith("crash_log|crash_recovery", "snapshot|page|database") && c.has(named("defragment")) && !c.has(cutsPower)
		}},
		{"nats#6888", target{system: "nats", version: "2.10.22"}, nats, rareSet, func(c cycle) bool {
			return (c.fails("acked_lost") || c.failsWith(".*", "stream not found")) && c.has(history.FaultWindow.MayLeaveDown) && !c.has(harmsDisk)
		}},
		{"nats#7567", target{system: "nats", version: "2.12.1"}, "", rareSet, func(c cycle) bool {
			return c.fails("divergence") && c.has(cutsPower)
		}},
		{"zookeeper#2332", target{system: "examples/systems/zookeeper/zookeeper.yaml"}, "", rareSet, func(c cycle) bool {
			// A reason has only the ends of the log, which may lack the exception.
			leavesEmptyLog := func(w history.FaultWindow) bool { return strings.HasPrefix(w.Point, "end of open of version-2/log.") }
			return c.failsWith("crash_log|crash_recovery", "EOFException|Unable to load database") || c.fails("crash_recovery") && c.has(leavesEmptyLog)
		}},
	}
}

// cycle is a record, in which symptoms show.
type cycle metrics.Record

func (c cycle) fails(checkers string) bool { return c.failsWith(checkers, "") }

// failsWith takes regular expressions.
func (c cycle) failsWith(checkers, reason string) bool {
	return slices.ContainsFunc(c.Findings, func(f metrics.Finding) bool {
		return f.Gating && f.Verdict == metrics.Fail && regexp.MustCompile("^("+checkers+")$").MatchString(f.Checker) && regexp.MustCompile(reason).MatchString(f.Reason)
	})
}

func (c cycle) has(matches func(history.FaultWindow) bool) bool {
	return slices.ContainsFunc(c.FaultWindows, matches)
}

// crashedIn reports whether a fault may have ended a node while it ran an action.
func (c cycle) crashedIn(action string) bool {
	return c.has(func(a history.FaultWindow) bool {
		return named(action)(a) && len(a.Nodes) > 0 && c.has(func(w history.FaultWindow) bool {
			return w.MayLeaveDown() && slices.Contains(w.Nodes, a.Nodes[0]) && w.InjectStarted <= a.Healed && a.InjectStarted <= w.Healed
		})
	})
}

func named(kind string) func(history.FaultWindow) bool {
	return func(w history.FaultWindow) bool { return faultexpr.Read(w.Fault).Kind == kind }
}

func cutsPower(w history.FaultWindow) bool { return w.Facts[history.DisksCut] > 0 }

func harmsDisk(w history.FaultWindow) bool {
	return cutsPower(w) || w.DiskFailed || w.Disk != history.DiskIntact
}
