package main

import (
	"cmp"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// The groups of checkers that belong to no family of workloads.
const (
	preconditions = "preconditions"
	anyWorkload   = "any workload"
	measurements  = "measurements"
)

type checkerGroup struct{ id, title, intro string }

func checkerGroups() []checkerGroup {
	return []checkerGroup{
		{preconditions, "Can the cycle be judged?", "These never blame the service: they make a cycle `inconclusive` or an `error`."},
		{anyWorkload, "Any workload", "These judge every cycle."},
		{history.Rows, "Keys and rows", "These judge the [workloads](workloads.md) that write rows, such as `inserts` and `mixed`."},
		{history.Applications, "Applications", "This judges [operations](../guides/applications.md). Each invariant is a checker too."},
		{history.Transactions, "Transactions", "These judge the workload [`append`](workloads.md#transactions)."},
		{history.Queues, "Queues and logs", "These judge the workload [`queue`](workloads.md#queues)."},
		{history.Watches, "Watches", "These judge the workload [`watch`](workloads.md#watches), which always checks the guarantee `watch`."},
		{history.Locks, "Locks", "These judge the workload [`lock`](workloads.md#locks), which always checks the guarantee `lock`."},
		{measurements, "Measurements", "These are only reported, and never fail a cycle."},
	}
}

func groupOf(c check.Checker) string {
	names := []string{
		metrics.HostCheck, metrics.HarnessCheck, metrics.AssumptionsCheck, metrics.FaultEffectCheck, metrics.FaultCoverageCheck,
		"operations_accepted",
	}
	switch {
	case slices.Contains(names, c.Name):
		return preconditions
	case c.ReportOnly:
		return measurements
	}
	return cmp.Or(c.Family, anyWorkload)
}

// checkerConditions says when a checker decides, if that depends on more than its field Guarantee.
func checkerConditions() map[string]string {
	return map[string]string{
		"false_ack":           "`durable`; only reported for applications and locks",
		"false_ack_degraded":  "`durable`; only reported for applications and locks",
		"crash_durability":    "`durable`, unless `stale-reads`",
		"stale_read":          "`durable`, unless `stale-reads`",
		"resurrected":         "`converges` or `durable`",
		"duplicate":           "always; for ids, `converges`",
		"wrong_responses":     "always, if a request has [`always`](descriptions.md#check-a-response-and-save-its-values)",
		"all_or_nothing":      "a [store](half-done.md#the-state), unless [`all_or_nothing`](half-done.md#accept-a-difference) is `false`",
		"provider_duplicates": "always, if an external role [creates objects](half-done.md#duplicates)",
		"service_assertions":  "always, if the service has [assertions](clients.md#assertions)",
		"recovery_time":       "always, unless `--max-recovery` is 0",
		"unexpected_messages": "any guarantee of a queue",
		"offset_conflicts":    "any guarantee of a log",
	}
}

const checkersIntro = `This page lists every built-in checker. It is generated from the code. A checker judges one property of a cycle. If it belongs to a
guarantee that the service does not give, its finding is only reported. [Verdicts](verdicts.md) explains how findings become a verdict, and
[Keys](keys.md) lists the guarantees. Each invariant and driver of a description is one more checker, under its own name.`

func checkersPage() string {
	p := newPage("Checkers")
	p.blockf("%s", checkersIntro)
	for _, g := range checkerGroups() {
		p.blockf("## %s\n\n%s", g.title, g.intro)
		header := []string{"checker", "passes if", "decides with"}
		switch g.id {
		case preconditions:
			header = header[:2]
		case measurements:
			header = []string{"checker", "reports"}
		}
		var rows [][]string
		for _, c := range check.All() {
			if groupOf(c) == g.id {
				row := []string{code(c.Name), escape(c.Definition), cmp.Or(checkerConditions()[c.Name], code(c.Guarantee), "always")}
				rows = append(rows, row[:len(header)])
			}
		}
		p.table(rows, header...)
	}
	return p.String()
}
