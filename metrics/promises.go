package metrics

import (
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Guarantees that other code refers to.
const (
	atLeastOnce = "at-least-once"
	catchesUp   = "catches-up"
	converges   = "converges"
	failover    = "failover"

	// SurvivesStop takes the place of durable in the findings of a service that has promised only that.
	SurvivesStop = "survives-stop"
)

// promise is a guarantee with the event that tests it.
type promise struct {
	name       string
	isPromised bool
	test       func(e evidence, name string) Exercise
	remedy     string // the setting that helps a campaign that has missed the event; empty if no campaign needs it
}

// promises returns all guarantees that a system can state, apart from its invariants and its isolation level.
func promises(g history.Guarantees) []promise {
	const (
		moreWrites   = "writes must be acknowledged and read back: use more --writes"
		moreMessages = "each producer must get several messages acknowledged and delivered: use more --writes"
		singleReads  = "clients must read single keys: use --workload mixed with more --writes, and give a description the operation read"
		longerFault  = "a write must be acknowledged while a node is away: let the fault last longer, as in partition(for=5s)"
		moreTime     = "a write must be acknowledged while a node is down: give the service more time with --max-recovery, " +
			"or repeat kill(node=primary) if a supervisor restarts nodes at once"
	)
	return []promise{
		{durable, g.Durable, evidence.readAfterCrash, moreWrites},
		{SurvivesStop, g.SurvivesStop && !g.Durable, evidence.readAfterStop, ""},
		{synced, model.PromisesSync(g), evidence.readAfterPowerCut, ""},
		{converges, g.Convergent, evidence.comparedCopies, moreWrites},
		{catchesUp, g.CatchesUp, evidence.returnedBehind, longerFault},
		{failover, !g.ManualFailover, evidence.replacedNode, moreTime},
		{"rejoins-after-data-loss", g.RejoinsAfterDataLoss, evidence.restartedWithoutData, ""},
		{"merges-fields", g.MergesFields, evidence.updatedFields, ""},
		{"bounded", g.Bounded, evidence.judged, ""},
		{"detects-corruption", g.DetectsCorruption, evidence.judged, ""},
		{"linearizable", g.Linearizable, evidence.judged, singleReads},
		{"read-your-writes", g.ReadYourWrites, evidence.judged, singleReads},
		{atLeastOnce, g.AtLeastOnce || g.ExactlyOnce, evidence.judged, moreMessages},
		{"exactly-once", g.ExactlyOnce, evidence.judged, moreMessages},
		{"ordered", g.Ordered, evidence.judged, moreMessages},
	}
}

// remedy returns the remedy of a guarantee, or "" for another name.
func remedy(guarantee string) string {
	for _, p := range promises(history.Guarantees{}) {
		if p.name == guarantee {
			return p.remedy
		}
	}
	return ""
}

// exercises returns how a cycle tested each guarantee that its system states.
func exercises(m *model.Model, findings []Finding) map[string]Exercise {
	e := evidence{model.Events{Model: m}, findings}
	all := map[string]Exercise{}
	for _, name := range m.OtherWorkloads {
		all[name] = Untested
	}
	for _, f := range findings { // invariants and the checkers of users name further guarantees
		if _, isKnown := m.Expectations.Guarantees.Has(f.Guarantee); !isKnown && f.Guarantee != "" {
			all[f.Guarantee] = e.judged(f.Guarantee)
		}
	}
	for _, p := range promises(m.Expectations.Guarantees) {
		switch {
		case !p.isPromised:
		case e.isBroken(p.name):
			all[p.name] = Exercised
		case m.Expectations.Family == history.Drivers: // no setting would make their requests visible
			all[p.name] = exercise(p.test(e, p.name) == Exercised, false)
		default:
			all[p.name] = p.test(e, p.name)
		}
	}
	return all
}

// evidence is a cycle with its findings.
type evidence struct {
	model    model.Events
	findings []Finding
}

func (e evidence) has(matches func(Finding) bool) bool {
	return slices.ContainsFunc(e.findings, matches)
}

func (e evidence) isBroken(name string) bool {
	return e.has(func(f Finding) bool { return f.Guarantee == name && f.Gating && f.Verdict == Fail })
}

// judged suffices for a guarantee whose checkers reach a verdict only after its event.
func (e evidence) judged(name string) Exercise {
	isRequired := remedy(name) != ""
	hasRefusedCopies := e.model.Expectations.Guarantees.DetectsCorruption && e.model.HasLostAllCopies()
	wasPossible := false
	for _, f := range e.findings {
		if f.Guarantee != name {
			continue
		}
		hasPassedWhenOwed := f.isOfDriver() && f.Verdict == Fail && !f.Gating
		if f.Gating && (f.Verdict == Pass || f.Verdict == Fail) || hasPassedWhenOwed {
			return Exercised
		}
		isBeyondPromise := !f.Gating && (name == converges || f.Verdict == Fail)
		wasPossible = isRequired && !hasRefusedCopies && !isBeyondPromise
	}
	return exercise(false, wasPossible)
}

// readBack says whether a checker looked for the acknowledged changes at the end.
func (e evidence) readBack() Exercise {
	hasInvariant := slices.ContainsFunc(e.model.Invariants, func(v history.Invariant) bool {
		return e.judged(v.Name) == Exercised && model.WouldShowLoss(e.model.Model, v)
	})
	if hasInvariant || e.judged(atLeastOnce) == Exercised {
		return Exercised
	}
	// The checkers of false acknowledgements read nothing, and those of single reads may have none after the crash.
	e.findings = slices.DeleteFunc(slices.Clone(e.findings), func(f Finding) bool {
		return slices.Contains([]string{"false_ack", "false_ack_degraded", "stale_read", "monotonic_reads"}, f.Checker)
	})
	result := e.judged(durable)
	hasLossChecker := e.model.HasRows() || e.model.Expectations.Family == history.Transactions
	return exercise(result == Exercised, result == Missed && hasLossChecker)
}

func (e evidence) readAfterCrash(string) Exercise {
	if !e.model.CrashedWithData() {
		return Untested
	}
	return e.readBack()
}

func (e evidence) readAfterStop(name string) Exercise {
	return exercise(e.model.WasStopped() && (e.readBack() == Exercised || e.judged(name) == Exercised), false)
}

func (e evidence) readAfterPowerCut(string) Exercise {
	isVisible, hasHappened := e.model.PowerCut()
	return exercise(isVisible && e.readBack() == Exercised || hasHappened && e.isBroken(durable), false)
}

func (e evidence) comparedCopies(name string) Exercise {
	if !e.model.ShowsTwoCopies() || model.HidesCopies(e.model.Model) {
		return Untested
	}
	return e.judged(name)
}

func (e evidence) returnedBehind(name string) Exercise {
	if model.HidesCopies(e.model.Model) {
		return Untested
	}
	if e.judged(name) != Exercised {
		hasChecker := e.has(func(f Finding) bool { return f.Guarantee == name })
		return exercise(false, hasChecker && e.searchCanRemoveLeader())
	}
	isTested, wasPossible := e.model.CatchUp()
	return exercise(isTested, wasPossible || e.searchCanRemoveLeader())
}

func (e evidence) replacedNode(string) Exercise {
	isTested, wasPossible := e.model.Failover()
	hasFailed := wasPossible && e.has(func(f Finding) bool { return f.Checker == RecoveryTimeCheck && f.Verdict == Fail })
	// Any list of --guarantees implies failover, so the gap is only listed for a service that guarantees nothing about crashes.
	g := e.model.Expectations.Guarantees
	isRequired := g.Durable || g.CatchesUp
	return exercise(isTested || hasFailed, isRequired && (wasPossible || e.searchCanRemoveLeader()))
}

// searchCanRemoveLeader reports whether other cycles of the campaign have the chance that this one may lack. A search has all faults.
func (e evidence) searchCanRemoveLeader() bool {
	return e.model.Expectations.Generated && e.model.CanSpareLeader()
}

func (e evidence) restartedWithoutData(string) Exercise {
	return exercise(e.model.RestartedWithoutData(), false)
}

func (e evidence) updatedFields(string) Exercise {
	return exercise(e.model.HasRows() && e.model.UpdatedFields(), false)
}
