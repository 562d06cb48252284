package campaign

import (
	"errors"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/metrics/profile"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/cycle"
)

// withDefaults returns the request with the settings that its system prefers, where the request has none.
func (q Request) withDefaults(d system.Campaign) Request {
	q.Nodes, q.Writes = or(q, "nodes", q.Nodes, d.Nodes), or(q, "writes", q.Writes, d.Writes)
	q.Concurrency, q.Rate = or(q, "concurrency", q.Concurrency, d.Concurrency), or(q, "rate", q.Rate, d.Rate)
	q.Parallel, q.Reuse = or(q, "parallel", q.Parallel, d.Parallel), or(q, "reuse", q.Reuse, d.Reuse)
	if q.For == 0 {
		q.Cycles = or(q, "cycles", q.Cycles, d.Cycles)
	}
	if len(q.Faults) == 0 {
		q.Faults = d.Faults
	}
	return q
}

// fitting returns the settings that neither the user nor the system has chosen.
func (q Request) fitting(s cycle.Settings, d system.Defaults) (open profile.Fitting) {
	if q.Concurrency == 0 && q.Rate == 0 {
		open.MostClients = s.Concurrency
	}
	if q.Writes == 0 {
		open.MostWrites = s.Writes
	}
	hasFlag := slices.Contains(q.Explicit, "max-recovery") || slices.Contains(q.Explicit, "settle-timeout")
	open.Limits = !hasFlag && max(q.MaxRecovery, q.SettleTimeout, d.MaxRecovery, d.SettleLimit) == 0
	return open
}

// locate names the line of the description in each error about a setting that comes from its defaults.
func (q Request) locate(s runner.Selection, err error) error {
	return joined.Map(err, func(one error) error { return q.locateOne(s, one) })
}

func (q Request) locateOne(s runner.Selection, err error) error {
	if is[*fault.UnsupportedError](err) { // the description has no mistake
		return err
	}
	key, problem := "faults", err.Error()
	if field, ok := errors.AsType[*runner.FieldError](err); ok && field.Field != "fault" {
		key, problem = strings.ReplaceAll(field.Field, "-", "_"), field.Problem
	}
	isDefault := map[string]bool{
		"nodes": q.Nodes == 0, "writes": q.Writes == 0, "concurrency": q.Concurrency == 0, "rate": q.Rate == 0, "parallel": q.Parallel == 0,
		"cycles": q.Cycles == 0, "faults": len(q.Faults) == 0, "workload": q.Workload == "", "max_recovery": q.MaxRecovery == 0,
		"settle_timeout": q.SettleTimeout == 0, "reuse": q.Reuse == 0,
	}[key] && !slices.Contains(q.Explicit, strings.ReplaceAll(key, "_", "-"))
	if place, ok := catalog.LocateDefault(s, key); ok && isDefault {
		return inputError("%s: %s: %s", q.System, place, problem)
	}
	return err
}
