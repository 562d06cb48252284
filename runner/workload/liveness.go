package workload

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// The names of operations in the liveness check.
const (
	writeName     = "write"
	readName      = "read"
	overwriteName = "overwrite"
	deleteName    = "delete"
)

// rowChecks builds the checklists of the family. Only new rows enter the history. All other changes hit spare rows, because a change
// of a workload's row could hide its loss.
type rowChecks struct {
	rows  *rows
	spare *spareRows
}

func newRowChecks(r *rows) *rowChecks {
	return &rowChecks{rows: r, spare: &spareRows{system: r.system, nodes: r.env.Nodes, byNode: map[int]spareRow{}}}
}

func (c *rowChecks) checklist(check load.Check) load.Checklist {
	renew := load.Step{Operation: writeName, IsProven: true, IsSetup: true, Try: func(ctx context.Context, node int) load.Attempt {
		return c.spare.create(ctx, node, check.Namespace)
	}}
	steps := []load.Step{{Operation: writeName, Try: check.Probe, IsProven: true, IsSampled: true}}
	facts := cluster.FactsOf(c.rows.system)
	isDescribed := facts.IsDescribed // only then are operations required, because the methods of an adapter in Go may be stubs
	if check.IsBrief && !isDescribed && c.rows.prober.Workload == Default {
		return load.Checklist{Steps: steps}
	}
	if check.Occasion == load.BeforeLoad {
		steps = []load.Step{renew}
	}
	if c.rows.prober.CanRead && !facts.LacksRead {
		old := newOldRows(c.rows, c.spare)
		old.mustFind = check.Occasion == load.BeforeLoad && !isDescribed
		steps = append(steps, load.Step{Operation: readName, Try: old.read, IsRead: true, IsSampled: true, IsRequired: isDescribed})
	}
	// An invariant may rely on the workload: under inserts, every acknowledged write is still there.
	mayChangeAll := !facts.HasLedger
	if mayChangeAll || c.rows.plan.overwrites() {
		steps = append(steps, load.Step{Operation: overwriteName, Try: c.spare.overwrite, IsSampled: true})
	}
	if c.rows.prober.CanSwap && (mayChangeAll || c.rows.plan.has(swap)) {
		steps = append(steps, load.Step{Operation: "swap", Try: c.spare.swap, MayMiss: true, IsRequired: isDescribed})
	}
	if c.rows.hasFields {
		steps = append(steps, load.Step{Operation: "update", Try: c.spare.update, MayMiss: true, IsRequired: isDescribed})
	}
	if !facts.LacksDelete && (mayChangeAll || c.rows.plan.has(remove)) {
		steps = append(steps, load.Step{Operation: deleteName, Try: c.spare.delete, MayMiss: true, IsRequired: isDescribed}, renew)
	}
	return load.Checklist{Steps: steps, Retry: func(failed history.Operation) (load.Step, bool) { return c.retry(check, failed) }}
}

// retry changes the key of a planned operation only after the final read. That of a failed probe has no acknowledged value to hide.
func (c *rowChecks) retry(check load.Check, failed history.Operation) (load.Step, bool) {
	r := c.rows
	step := load.Step{Operation: overwriteName, Key: failed.Key}
	switch {
	case failed.Kind == history.Read:
		step.Operation = readName
		step.IsRead = true
		step.Try = func(ctx context.Context, node int) load.Attempt {
			_, err := readOne(ctx, r, node, failed.ID)
			return load.Attempt{WriteResult: resultOf(err)}
		}
		return step, r.prober.CanRead && failed.ID != ""
	case check.Occasion != load.AfterRead:
		step.Try = func(ctx context.Context, node int) load.Attempt {
			return check.Do(ctx, node, func(load.Call) (load.Request, bool) { return r.writeProbe(failed.Key, true), true })
		}
		return step, strings.HasPrefix(failed.Key, r.prober.probePrefix())
	case failed.Kind == history.Delete:
		step.Operation = deleteName
		step.MayMiss = true
		step.Try = func(ctx context.Context, node int) load.Attempt {
			return load.Attempt{WriteResult: r.system.Delete(ctx, r.env.Nodes[node], cluster.Deletion{ID: failed.ID, Sent: func() {}})}
		}
	default:
		key := rowKey{cmp.Or(failed.Namespace, r.plan.Namespace), failed.Key}
		step.Try = func(ctx context.Context, node int) load.Attempt {
			return load.Attempt{WriteResult: c.spare.write(ctx, node, &spareRow{rowKey: key})}
		}
	}
	return step, true
}

// reread is Workload.Recheck. It serves the clients that keep reading the newest row.
func (c *rowChecks) reread(like history.Operation) (load.Request, bool) {
	r := c.rows
	r.created = slices.DeleteFunc(r.created, func(k rowKey) bool { return r.known[k].id == "" })
	if like.Kind != history.Read || len(r.created) == 0 || !r.plan.has(readRow) {
		return load.Request{}, false
	}
	key := rowKey{cmp.Or(like.Namespace, r.plan.Namespace), like.Key}
	if r.known[key].id == "" {
		key = r.created[r.prober.Rand.IntN(len(r.created))]
	}
	return r.request(step{action: readRow, namespace: key.namespace, target: key.key}), true
}
