package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/load"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

// Limits of a campaign, which catch typing errors.
const (
	MaxCycles      = 1_000_000
	MaxFor         = 7 * 24 * time.Hour
	MaxNodes       = 32
	MaxReuse       = 1_000
	maxWrites      = schedule.MaxWrites
	MaxConcurrency = 1_000
	maxProbeRate   = 1_000
	maxRate        = 100_000
)

// FieldError reports one invalid field of a campaign.
type FieldError struct {
	Field   string // the name of its flag
	Problem string
}

func (e *FieldError) Error() string { return "--" + e.Field + ": " + e.Problem }

// CheckSettings returns the mistakes that NewPlan finds without looking at the faults.
func CheckSettings(r Registry, c Campaign) error {
	v := validation{}
	v.settings(r, c)
	return errors.Join(v.errs...)
}

func (v *validation) settings(r Registry, c Campaign) {
	workloads := r.WorkloadNames()
	v.inRange("first", c.First, MaxCycles)
	v.inRange("cycles", c.Cycles, MaxCycles)
	v.check(c.For == 0 || c.For >= time.Second && c.For <= MaxFor, "for", "%v must be from 1s to %v", c.For, MaxFor)
	v.check(c.Search == nil || c.For > 0, "for", "a search needs a time limit")
	if c.Search != nil {
		_, err := search.ParseTuning(c.Search.Tuning)
		v.check(err == nil, "search", "%v", err)
	}
	v.check(c.Repeat == nil || c.For > 0, "for", "a replay needs a time limit")
	v.inRange("writes", c.Writes, maxWrites)
	v.inRange("concurrency", c.Concurrency, MaxConcurrency)
	v.inRange("parallel", c.Parallel, MaxParallel)
	v.check(c.Parallel <= 1 || len(c.Hosts) == 0, "parallel", "hosts run one cluster at a time, because its nodes use their ports")
	v.inRange("reuse", cmp.Or(c.Reuse, 1), MaxReuse)
	v.inRange("nodes", c.Nodes, MaxNodes)
	v.inRange("quorum", c.Quorum, max(c.Nodes, 1))
	v.durationInRange("quorum-timeout", c.QuorumTimeout, time.Millisecond, time.Minute)
	v.durationInRange("settle-timeout", c.SettleTimeout, 10*time.Millisecond, time.Hour)
	v.check(c.Workload == "" || slices.Contains(workloads, c.Workload),
		"workload", "%q must be one of %s", c.Workload, strings.Join(workloads, ", "))
	v.check(c.Rate >= 0 && c.Rate <= maxRate, "rate", "%v must be from 0 to %d", c.Rate, maxRate)
	v.check(c.ProbeRate == 0 || c.ProbeRate >= 1 && c.ProbeRate <= maxProbeRate, "probe-rate", "%v must be from 1 to %d", c.ProbeRate, maxProbeRate)
	v.check(c.Threshold > 0 && c.Threshold <= 1, "threshold", "%v must be above 0 and at most 1", c.Threshold)
	v.check(regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`).MatchString(c.ID),
		"id", "%q must be a file name of up to 128 letters, digits, dots, dashes and underscores", c.ID)
	v.check(filepath.IsAbs(c.Dir), "out", "%q must be an absolute path", c.Dir)
}

// gates parses the gates. It returns the first error.
func (c Campaign) gates() ([]metrics.Gate, error) {
	var gates []metrics.Gate
	for _, text := range c.Gates {
		gate, err := metrics.ParseGate(text)
		if err != nil {
			return nil, err
		}
		gates = append(gates, gate)
	}
	return gates, nil
}

type validation struct{ errs []error }

func (v *validation) invariants(r Registry, service system.Kind) {
	taken := append(r.checkerNames(), metrics.StoredRecordCheck)
	for _, name := range service.Invariants {
		isFree := name != metrics.StoredRecordCheck && !slices.Contains(r.TakenCheckerNames(), name)
		v.check(isFree, "system", "the invariant %s has the name of a checker: choose another one", name)
	}
	for _, name := range service.Drivers {
		v.check(!slices.Contains(taken, name), "system", "the driver %s has the name of a checker: choose another one", name)
	}
}

func (v *validation) gates(c Campaign, service system.Kind) {
	gates, err := c.gates()
	v.check(err == nil, "gate", "%v", err)
	for _, g := range gates {
		v.check(g.Operation() == "" || slices.Contains(service.Operations, g.Operation()), "gate",
			"%s has no operation %q: it has %s", service.Name, g.Operation(), cmp.Or(strings.Join(service.Operations, ", "), "none"))
	}
}

func (v *validation) check(ok bool, field, problem string, args ...any) {
	if !ok {
		v.errs = append(v.errs, &FieldError{Field: field, Problem: fmt.Sprintf(problem, args...)})
	}
}

func (v *validation) inRange(field string, n, high int) {
	v.check(n >= 1 && n <= high, field, "%d must be from 1 to %d", n, high)
}

func (v *validation) durationInRange(field string, d, low, high time.Duration) {
	v.check(d >= low && d <= high, field, "%v must be from %v to %v", d, low, high)
}

func (v *validation) faults(p *Plan, isResolved bool) {
	v.check(len(p.Faults) > 0, "fault", "give at least one fault: %s", strings.Join(p.Registry.FaultNames(), ", "))
	for i, s := range p.Schedules {
		settings := p.With(s.Options)
		err := CheckSuitable(s, p.Service, p.Place)
		if _, isRefused := errors.AsType[*fault.UnsupportedError](err); isRefused {
			v.errs = append(v.errs, err)
		} else if err != nil && isResolved {
			v.check(false, "fault", "%v", err)
		}
		if err := checkRoom(p.Place, settings.Nodes); err != nil && (i == 0 || s.Nodes > 0) {
			v.check(false, "hosts", "%v", err)
		}
		v.errs = append(v.errs, checkNodes(p, s), s.CheckQuorum(settings.Quorum))
		if s.Options != (schedule.Options{}) {
			_, exists := p.Registry.workload(s.Workload)
			v.check(settings.Quorum <= settings.Nodes, "fault", "%v needs %d copies in a cluster of %d", s, settings.Quorum, settings.Nodes)
			v.check(exists, "fault", "%v: the workload must be one of %s", s, strings.Join(p.Registry.WorkloadNames(), ", "))
		}
		duplicate := slices.ContainsFunc(p.Schedules[:i], func(other schedule.Schedule) bool { return other.String() == s.String() })
		v.check(!duplicate, "fault", "%v is given twice: use --cycles to run it more often", s)
	}
}

// checkNodes is Schedule.CheckNodes. If the plan has a single node and three would do, its errors name the flag for that.
func checkNodes(p *Plan, s schedule.Schedule) error {
	const usualSize = 3
	nodes := p.With(s.Options).Nodes
	err := s.CheckNodes(nodes)
	isSizeFixed := s.Nodes > 0 || len(p.Service.Roles) > 0 || p.Place.Attached > 0
	if err == nil || nodes != 1 || isSizeFixed || s.CheckNodes(usualSize) != nil {
		return err
	}
	return joined.Map(err, func(err error) error { return fmt.Errorf("%w; or run more nodes with --nodes %d", err, usualSize) })
}

// workloads checks that the system suits each workload of a plan that is valid otherwise.
func (v *validation) workloads(p *Plan) {
	checked, refused := map[string]bool{}, map[string]bool{}
	tried := map[cycle.Settings]bool{}
	for _, s := range p.Schedules {
		settings := p.With(s.Options)
		name := settings.Workload
		if !refused[name] && !tried[settings] {
			tried[settings] = true
			err := CheckWorkload(p.tryOf(s).Workload, p.Service, settings, p.Binary, p.SetWithSecrets())
			v.check(err == nil, "workload", "%v", err)
			refused[name] = err != nil
		}
		if !checked[name] {
			checked[name] = true
			isRows := p.tryOf(s).Workload.Family == history.Rows
			v.check(isRows || p.StopWhen == "", "stop-when", "it counts lost rows, which the workload %s does not have", name)
			storesData := slices.Contains([]string{history.Rows, history.Applications, history.Queues, history.Transactions}, p.tryOf(s).Workload.Family)
			v.check(storesData || !p.SeedLoss, "seed-loss", "it removes data, which the workload %s does not read back", name)
		}
	}
	hasTransactions := slices.ContainsFunc(p.Schedules, func(s schedule.Schedule) bool { return p.tryOf(s).Workload.Family == history.Transactions })
	v.check(hasTransactions || p.Isolation == "", "isolation", "the workload has no transactions: add --workload append")
}

// CheckWorkload returns an error if a workload cannot run on a system in a cycle with these settings.
func CheckWorkload(k load.Kind, service system.Kind, s cycle.Settings, program string, set map[string]string) error {
	values, _ := SystemSettings(service, set) // NewPlan reports mistakes, also in the numbers below
	s.Nodes, s.Writes, s.Concurrency = min(max(s.Nodes, 1), MaxNodes), min(max(s.Writes, 1), maxWrites), min(max(s.Concurrency, 1), MaxConcurrency)
	nodes, addresses := make([]cluster.NodeConfig, s.Nodes), make([]string, s.Nodes)
	for i := range nodes {
		addresses[i] = fmt.Sprint("127.0.0.", i+1)
		nodes[i] = cluster.NodeConfig{Index: i, Addresses: addresses, Quorum: s.Quorum, QuorumTimeout: s.QuorumTimeout}
	}
	env := cycle.Env(s, service.Open(system.Options{Program: program, Timeout: time.Second, Settings: values}), service.Traits(), nodes, 1)
	env.Rand, env.Serving = rand.New(rand.NewPCG(0, 0)), service.Roles.Serving(s.Nodes)
	env.Observe = func(context.Context, int, string) history.Observation { return history.Observation{} }
	w, err := k.New(env)
	if err == nil && w.Begin == nil && k.Family != history.Drivers {
		err = errors.New("it has no function Begin")
	}
	if err != nil {
		return fmt.Errorf("%s does not suit %s: %w", k.Name, service.Name, err)
	}
	return nil
}

func (v *validation) stopWhen(c Campaign) {
	if c.StopWhen == "" {
		return
	}
	if _, err := metrics.ParseSequentialTest(c.StopWhen); err != nil {
		v.check(false, "stop-when", "%v", err)
	}
	v.check(len(c.Faults) <= 1, "stop-when", "a test covers one fault: run a campaign for each")
}
