package campaign

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/load/application"
	"chaosctl/runner/search"
	"chaosctl/runner/tools/crashpoints"
	"chaosctl/runner/tools/crashpoints/crashnode"
)

// schedules returns the texts of the faults, and why some of the search, of the mix or of AllFaults are left out.
func (q Request) schedules(ctx context.Context, r runner.Registry, c *runner.Campaign) (texts []string, leftOut error) {
	service, _ := r.System(c.System) // Resolve has found it
	place, err := r.Lab(c.Lab)
	if err != nil {
		return q.Faults, nil //nolint:nilerr // the plan reports it
	}
	stated, _ := guarantee.Parse(q.Guarantees) // Resolve has checked them
	if rejoins, isStated := stated.Get(guarantee.Rejoins); isStated {
		service.Unconfirmed = slices.DeleteFunc(slices.Clone(service.Unconfirmed), func(c system.Capability) bool { return c == system.RejoinsAfterDataLoss })
		if !rejoins {
			service.Unconfirmed = append(service.Unconfirmed, system.RejoinsAfterDataLoss)
		}
	}
	if q.isSearch(r) {
		q.planSearch(r, c, service, place)
		q.planTargets(ctx, r, *c, service, place)
		texts, leftOut = offers(ctx, r, *c, service, place)
		if c.Search.Calls == search.OnlyCalls { // it would not use those faults anyway
			leftOut = nil
		}
		return texts, leftOut
	}
	if len(q.Faults) == 0 {
		return r.Supported(ctx, r.Mix, c.Settings, service, place)
	}
	for _, text := range q.Faults {
		if text != AllFaults {
			texts = append(texts, text)
			continue
		}
		var all []string
		for _, k := range r.Faults {
			all = append(all, k.Spec.Name)
		}
		all, leftOut = r.Supported(ctx, all, c.Settings, service, place)
		texts = append(texts, all...)
	}
	return texts, leftOut
}

// isSearch reports whether neither the request nor the program has chosen schedules.
func (q Request) isSearch(r runner.Registry) bool {
	return len(q.Faults) == 0 && catalog.IsBuiltinMix(r.Mix)
}

// planSearch lets the search vary the settings that the user and the system have left open.
func (q Request) planSearch(r runner.Registry, c *runner.Campaign, service system.Kind, place lab.Kind) {
	isOwn := place.IsDisposable()
	isLocal := isOwn && place.Machines == 0 && len(c.Hosts) == 0
	readsRowsSingly := service.ReadsSingleKeys && hasRows(r, c.Workload) // in each poll
	open := q.fitting(c.Settings, service.Defaults)
	c.Search = &search.Settings{
		Gentle:  !isOwn,
		Elastic: isLocal && place.ScalesLocally() && q.Parallel == 0,
		Heavy:   isOwn && q.Writes == 0 && q.Concurrency == 0 && q.Rate == 0 && !readsRowsSingly,
		Resizes: isLocal && place.CheckNodes == nil && q.Nodes == 0 && q.Quorum == 0 && service.Defaults.Copies == 0 && len(service.Roles) == 0,

		// A search with a number of cycles needs each one for its faults, unless it must learn the requests between roles.
		Surveys:     isOwn && (len(service.Roles) > 1 || c.Definition != "" && c.Cycles == runner.MaxCycles),
		FitsClients: open.MostClients > 0,
		FitsLimits:  open.Limits,
		KeepsWrites: q.Writes != 0,

		Tuning:  os.Getenv(search.TuningVariable),
		Without: q.Without,
		Waived:  search.Waived(r.FaultsFor(service), q.Without),
	}
	if c.Search.Surveys {
		c.Fitting = profile.Fitting{}
	}
	planCalls(c, service, place)
	for _, role := range service.Roles {
		if role.Trusted {
			c.Search.Trusted = append(c.Search.Trusted, role.Name)
		}
	}
	if isOwn && c.Reuse == 0 {
		c.Reuse = search.MaxCycles
	}
	suits := func(name string) bool {
		i := slices.Index(r.WorkloadNames(), name)
		return i >= 0 && runner.CheckWorkload(r.Workloads[i], service, c.Settings, c.Binary, c.SetWithSecrets()) == nil
	}
	for _, name := range service.OtherWorkloads {
		if q.Workload == "" && suits(name) {
			c.Search.OtherWorkloads = append(c.Search.OtherWorkloads, name)
		}
	}
	const mixed = "mixed"
	if own := service.Defaults.Workload; q.Workload != "" || own != "" && own != mixed {
		return
	}
	for _, name := range []string{mixed, mixed, mixed, mixed, mixed, "inserts", "deletes", "namespaces"} {
		if suits(name) {
			c.Search.Workloads = append(c.Search.Workloads, name)
		}
	}
	if large := "large-values"; suits(large) {
		c.Search.LargeWorkload = large
	}
}

// planCalls lets the search sweep the calls of a suite. A search with very few cycles needs them for its other faults.
func planCalls(c *runner.Campaign, service system.Kind, place lab.Kind) {
	const leastCycles = 10
	switch {
	case !service.HasSweptDrivers || !place.Sandboxed || len(c.Hosts) > 0:
	case service.HasTestCommand && service.Roles.AreDifferent() && len(service.Drivers) == 0 && c.Workload == history.Drivers:
		c.Search.Calls = search.OnlyCalls
		c.ControlsLoss = false
	case service.HasTestCommand || service.Roles.AreDifferent() && c.Cycles >= leastCycles: // one role has no requests, but a command must make calls
		c.Search.Calls = search.AlsoCalls
	}
}

// planTargets lists the tactics and the crash points that suit a campaign.
func (q Request) planTargets(ctx context.Context, r runner.Registry, c runner.Campaign, service system.Kind, place lab.Kind) {
	if c.Search.Gentle {
		return
	}
	isLeftOut := func(text string) bool { return needsAny(text, q.Without) }
	var tactics []string
	for _, k := range r.FaultsFor(service) {
		for _, t := range k.Tactics {
			tactics = append(tactics, slices.DeleteFunc(search.TacticOffers(k, t), isLeftOut)...)
		}
	}
	// The profile shows which links carry HTTP.
	service.Unconfirmed = slices.DeleteFunc(slices.Clone(service.Unconfirmed), func(c system.Capability) bool { return c == system.HTTPBetweenNodes })
	c.Search.Tactics, _ = r.Supported(ctx, slices.Compact(slices.Sorted(slices.Values(tactics))), c.Settings, service, place) // offers reports the reasons

	mayHaveOneNode := c.Nodes == 1 || len(service.Roles) == 0 && !service.Sharded && !slices.Contains(q.Explicit, "nodes")
	if suitsCrashPoints(r, c, service) && mayHaveOneNode && crashpoints.CheckDisk(service, place.Host) == nil {
		c.Search.CrashPoints, _ = r.Supported(ctx, slices.DeleteFunc(crashpoints.Faults(), isLeftOut), c.Settings, service, place)
	}
}

// suitsCrashPoints leaves out an application of several nodes, whose invariants may need them all.
func suitsCrashPoints(r runner.Registry, c runner.Campaign, service system.Kind) bool {
	if c.Workload != application.Workload {
		return hasRows(r, c.Workload)
	}
	settings, _ := runner.SystemSettings(service, c.SetWithSecrets()) // the plan reports mistakes
	server := service.Open(system.Options{Program: c.Binary, Settings: settings})
	return c.Nodes == 1 && crashnode.Suits(server, history.Applications)
}

func hasRows(r runner.Registry, workload string) bool {
	i := slices.Index(r.WorkloadNames(), workload)
	return i >= 0 && r.Workloads[i].Family == history.Rows
}

// offers returns the variants of all faults and actions that suit a campaign, and why whole kinds are left out.
func offers(ctx context.Context, r runner.Registry, c runner.Campaign, service system.Kind, place lab.Kind) (texts []string, leftOut error) {
	kinds := r.FaultsFor(service)
	seen := map[string]bool{}
	for _, k := range kinds {
		if slices.Contains(c.Search.Without, k.Spec.Name) || search.NeedsProfile(k) {
			continue
		}
		variants := slices.DeleteFunc(search.Offers(k), func(text string) bool {
			f, err := fault.Parse(kinds, text)
			isRepeated := err == nil && seen[f.String()]
			seen[f.String()] = true
			return isRepeated || needsAny(text, c.Search.Without)
		})
		supported, reason := r.Supported(ctx, variants, c.Settings, service, place)
		needsPeers := slices.Contains(k.Spec.Needs.Lab, lab.Links) || slices.Contains(k.Spec.Needs.Lab, lab.Connections)
		switch {
		case c.Nodes == 1 && needsPeers:
			continue
		case len(supported) > 0:
		case c.Nodes == 1: // by default, it may hit a peer
			supported, _ = r.Supported(ctx, []string{k.Spec.Name + "(node=0)"}, c.Settings, service, place)
			if _, needsNodes := errors.AsType[*fault.ParameterError](reason); needsNodes {
				reason = fmt.Errorf("%s needs more than one node", k.Spec.Name)
			}
		case c.Search.Resizes:
			supported, _ = r.Supported(ctx, []string{fmt.Sprintf("%s with(nodes=%d)", k.Spec.Name, search.LargeCluster)}, c.Settings, service, place)
		}
		texts = append(texts, supported...)
		hasTactic := slices.ContainsFunc(c.Search.Tactics, func(text string) bool { return faultexpr.Read(text).Kind == k.Spec.Name })
		if len(supported) == 0 && !hasTactic {
			leftOut = errors.Join(leftOut, reason)
		}
	}
	return texts, leftOut
}

// replaySearch returns the settings that repeat a generated cycle after those before it on its cluster.
func (p *Plan) replaySearch(cycle int) (runner.Campaign, error) {
	c, texts := p.Campaign, map[int]string{}
	c.Search, c.First, c.For, c.FailFast = &search.Settings{}, cycle, runner.MaxFor, false
	for r, err := range reports.Records(p.Dir) {
		if err != nil {
			break // after SIGKILL, the last line may be incomplete
		}
		if texts[r.Cycle] = r.FaultSpec; r.Cycle == cycle && len(r.PrecededBy) > 0 {
			c.First = r.PrecededBy[0].Cycle
		}
	}
	for number := c.First; number <= cycle; number++ {
		if texts[number] == "" {
			return c, inputError("--cycle: the search has no record of cycle %d", number)
		}
		c.Search.Replayed = append(c.Search.Replayed, texts[number])
	}
	c.Cycles, c.Drawn = len(c.Search.Replayed), drawnIn(p.Dir, "", c.First, cycle)
	c.Reuse = max(c.Reuse, c.Cycles) // the try of a reproducer has its own number
	return c, nil
}

// noteUnsupported names the faults that suit the service, but are left out because the host cannot inject them.
func (p *Plan) noteUnsupported(s *metrics.Summary) {
	var kinds []string
	for _, err := range joined.Split(p.LeftOut) {
		if unsupported, ok := errors.AsType[*fault.UnsupportedError](err); ok {
			kinds = each.AppendNew(kinds, unsupported.Fault)
		}
	}
	if len(kinds) > 0 {
		s.AddNote(metrics.LabNote, "not tested on this host (chaosctl doctor says why): "+strings.Join(kinds, ", "))
	}
}
