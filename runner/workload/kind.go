package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Kind returns the workload for a registry.
func (w Workload) Kind() load.Kind {
	return load.Kind{Name: w.Name, Summary: w.summary, Family: history.Rows, Spread: w.isSpread, New: w.start}
}

func (w Workload) start(env load.Env) (load.Workload, error) {
	system, ok := env.Server.(cluster.System)
	facts := cluster.FactsOf(env.Server)
	if !ok || facts.LacksKeys {
		return load.Workload{}, errors.New("the system stores no rows")
	}
	o := Options{
		Workload: w.Name, Writes: env.Operations, Clients: env.Clients, Sharded: env.Sharded,
		Namespace: env.Namespace, KeyPrefix: fmt.Sprintf("c%d", env.Cycle), Tag: env.Seed, Rand: env.Rand,
	}
	if store, ok := system.(cluster.FieldStore); ok {
		o.Fields = store.Fields()
	}
	_, o.CanRead = system.(cluster.RowReader)
	_, isSwapper := system.(cluster.Swapper)
	o.CanSwap = isSwapper && !facts.LacksSwap
	plan, err := newPlan(o)
	if err != nil {
		return load.Workload{}, err
	}
	r := newRows(plan, system, env)
	r.prober = &planner{o}
	return r.workload(), nil
}

// rows is the state of the workload in one cycle.
type rows struct {
	plan      Plan
	hasFields bool
	system    cluster.System
	env       load.Env
	prober    *planner
	known     map[rowKey]knownRow // the rows whose write was acknowledged and that no client deleted
	created   []rowKey            // the keys that known has had, in order

	isLost    bool // see settled
	checkedAt time.Duration
}

// rowKey is a key within a namespace.
type rowKey struct{ namespace, key string }

// knownRow is the knowledge that clients have of a row.
type knownRow struct {
	id    string // from the answer to its write
	value string // that a client wrote or read last
}

func newRows(plan Plan, system cluster.System, env load.Env) *rows {
	return &rows{plan: plan, hasFields: plan.HasFields(), system: system, env: env, known: map[rowKey]knownRow{}}
}

func (r *rows) workload() load.Workload {
	checks := newRowChecks(r)
	return load.Workload{
		Begin: newOwnReads(r).begin,
		Probe: r.probe, Liveness: checks.checklist, Recheck: checks.reread,
		IsRead: func(index int) bool { return !r.plan.steps[index].action.isChange() },
		WarmUp: r.warmUp, Read: (&rows{system: r.system, hasFields: r.hasFields, env: load.Env{KeepValue: r.env.KeepValue}}).read, // later cycles keep it
		Settled: r.settled, AwaitCatchUp: r.awaitCatchUp,
		Namespaces: r.plan.OtherNamespaces(), Digest: r.plan.Digest(),
	}
}

func (r *rows) warmUp(ctx context.Context, n cluster.NodeConfig, namespace string, try int) cluster.WriteResult {
	return r.system.Write(ctx, n, cluster.Write{Namespace: namespace, Key: fmt.Sprintf("warmup-%d", try), Value: "warm-up"})
}

func (r *rows) read(ctx context.Context, n cluster.NodeConfig, namespace string) (load.Reading, error) {
	readAll := r.system.ReadAll
	if store, ok := r.system.(cluster.FieldStore); ok && r.hasFields {
		readAll = store.ReadAllFields
	}
	contents, err := readAll(ctx, n, namespace)
	reading := load.Reading{Pages: contents.Pages, PageSize: contents.PageSize, Rows: make([]history.Row, len(contents.Rows))}
	for i, row := range contents.Rows {
		reading.Rows[i] = history.Row{Key: row.Key, ID: row.ID, Hash: r.hash(row.Value, row.Fields), Version: row.Version}
	}
	return reading, err
}
