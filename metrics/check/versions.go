package check

import (
	"fmt"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func versionDivergenceChecker() Checker {
	return Checker{
		Name:       "version_divergence",
		Definition: "Nodes that have settled give the same row the same version.",
		Title:      divergedTitle,
		Signature:  diverged,
		Guarantee:  "converges",
		Family:     history.Rows,
		Check:      withVersions(afterEachRound(versionDivergence)),
		Decisive:   Decisive{Rank: 262, Event: AtFirstReading, Contradicts: Acked, Note: "the nodes have the same value with different versions"},
	}
}

func versionRegressionChecker() Checker {
	return Checker{
		Name:       "version_regression",
		Definition: "The version of a row decreases only after a delete, or where an older value is allowed.",
		Title:      "Reads miss acknowledged writes",
		Signature:  staleData,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      withVersions(versionRegression),
		Decisive:   Decisive{Rank: 264, Event: AtFirstFailure, Contradicts: Acked, Note: "the row had a higher version before"},
	}
}

func withVersions(check func(*model.Rows) metrics.Finding) func(*Cycle) metrics.Finding {
	return modeled(func(m *model.Model) metrics.Finding {
		if !m.HasVersions() {
			return NotTested("rows have no versions")
		}
		return perNamespace(check)(m)
	})
}

// versionDivergence leaves different values and unread nodes to divergence.
func versionDivergence(n *model.Rows, end clusterRead) metrics.Finding {
	if len(end.read) < 2 || !model.ListVersions(end.read) {
		return NotTested("no two nodes listed versions")
	}
	type copyOfRow struct {
		node    int
		version int64
	}
	gating, first, keys, example := n.Model.MustAgree(end.Checkpoint), map[int32]copyOfRow{}, map[int32]struct{}{}, ""
	for _, o := range end.read {
		for i, value := range n.Rows(o) {
			row := o.Rows[i]
			if other, exists := first[value]; !exists {
				first[value] = copyOfRow{o.Node, row.Version}
			} else if other.version != row.Version {
				if keys[n.Values[value].Key] = struct{}{}; example == "" {
					example = fmt.Sprintf("%d on %s and %d on %s", other.version, n.Roles.Label(other.node), row.Version, n.Roles.Label(o.Node))
				}
			}
		}
	}
	if len(keys) > 0 {
		return inTime(n.Model, end.Checkpoint, fail(gating, n.Names(keys), "%d keys have equal values with different versions (such as %s) at the end", len(keys), example))
	}
	if len(end.unread) > 0 {
		return NotTested("not all nodes were read")
	}
	return pass(gating)
}

func versionRegression(n *model.Rows) metrics.Finding {
	gating := n.Expectations.Guarantees.Durable
	switch keys, compared := n.VersionRegressions(); {
	case len(keys) > 0:
		return fail(gating, n.Names(keys), "the versions of %d keys decreased without a delete", len(keys))
	case compared == 0:
		return NotTested("no version of an acknowledged write was seen twice")
	}
	return pass(gating)
}
