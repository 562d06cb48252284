package campaign

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/harshness"
	"chaosctl/reports"
	"chaosctl/runner/event"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/tools/minimize"
)

// diagnoser runs the trials that show which faults one failure needs. A trial runs a case, which is a schedule with its settings,
// until the failure appears or enough cycles have passed. The result is a metrics.Diagnosis, from which the failure gets its cause and
// its final title. The comment of package metrics shows where that fits in.
//
// Suppose that "pause then at once power_cut" has lost writes. findCause runs each fault alone, and only the power cut fails. It then
// runs a kill in place of the power cut. If that fails too, the cause is the kill. If it passes, the failure needs the power cut.
type diagnoser struct {
	*comparer
	record    metrics.Record
	diagnosis metrics.Diagnosis
	suspected reproducer.Case // the fewest of the cycle's own faults that have failed so far

	isNarrowed bool // suspected is instead a fault at one request, with which a trial of the narrower has failed
}

func newDiagnoser(c *comparer, record metrics.Record) *diagnoser {
	return &diagnoser{
		comparer: c, record: record, suspected: c.failure.Best.Case,
		diagnosis: metrics.Diagnosis{Schedule: record.FaultSpec, Signature: c.symptom.Signature, Scope: c.symptom.Scope},
	}
}

func (d *diagnoser) options() minimize.Options {
	return minimize.Options{Kinds: d.failure.Plan.Registry.Faults, Try: d.compare}
}

// clearingCycles is how often the other faults of a chain must pass before an entry accepts its failure.
const clearingCycles = 3

// testKnown decides whether an entry for a known failure accepts the failure of a chain that also has other faults. Two things must
// hold. The chain passes without the faults that the entries name. And those faults cause the failure on their own, which an earlier
// cycle may have shown already (hasAppeared).
func (d *diagnoser) testKnown(entries []metrics.KnownFailure, hasAppeared func(metrics.KnownFailure) bool) {
	whole := d.suspected
	whole.Before = nil
	restarting := minimize.WithoutPowerCuts(whole, d.options().Kinds)
	isNamed := func(c reproducer.Case, position int) bool {
		f := c.Faults()[position]
		kinds := d.kindsOf(f.String())
		return slices.ContainsFunc(entries, func(k metrics.KnownFailure) bool {
			return len(each.Intersect(k.Faults, kinds)) > 0 && d.mayHit(f, k.Role)
		})
	}
	// Build the chain without the named faults. A named power cut first becomes a kill, because the other faults may need a restart
	// to show their damage. That kill stays unless an entry names it too. The positions in whole and restarting are the same.
	others := restarting.Replacing(func(position int, f fault.Fault) fault.Fault {
		if isNamed(whole, position) {
			return f
		}
		return whole.Faults()[position]
	})
	others = others.Keeping(func(position int) bool { return !isNamed(others, position) })
	limits := minimize.Limits{Cycles: clearingCycles, Failures: 1}
	t, _ := d.compare(others, limits) // at the end of the time, it has too few cycles
	if t.Failed > 0 {
		d.suspected = others
	}
	if t.Failed > 0 || t.Cycles < clearingCycles {
		return
	}
	if i := slices.IndexFunc(entries, hasAppeared); i >= 0 {
		d.diagnosis.Known = &entries[i]
		return
	}
	named := whole.Keeping(func(position int) bool { return isNamed(whole, position) })
	if t, _ := d.compare(named, limits); t.Failed > 0 {
		if e, s := d.firstFailure(named); metrics.IsKnown(*e.Record, s) {
			d.diagnosis.Known = &entries[0]
		}
	}
}

// mayHit reports whether a fault may hit the role or group with a name. An empty name matches every fault.
func (d *diagnoser) mayHit(f fault.Fault, name string) bool {
	return name == "" || slices.ContainsFunc(f.Aim(d.suspected.Nodes, 0).Among, func(node int) bool {
		role := d.record.Roles.Of(node)
		return role.Name == name || role.Group == name
	})
}

// kindsOf returns the kinds by which an entry can name a fault. The failed cycle shows how one such as crash_loop ends its nodes.
func (d *diagnoser) kindsOf(text string) []string {
	kinds := metrics.KindsIn(text)
	for _, w := range d.record.FaultWindows {
		if w.Effective && slices.Equal(metrics.KindsIn(w.Fault), kinds) {
			return append(kinds, harshness.Of(w).Ending())
		}
	}
	return kinds
}

// killsForRace is how many cycles with a kill must pass before a power cut is blamed for a failure that is no loss and has no message.
// Such a failure often needs a request in flight, and a single kill may miss that by chance.
const killsForRace = 9

// findCause looks for the smallest case that still fails, and stores each step towards it in the diagnosis:
//
//  1. minimize.Isolate removes the faults that the failure does not need.
//  2. tryEachRole narrows a single fault down to one role.
//  3. minimize.Soften replaces the faults with milder ones. Unless isThorough is set, it only tries kills in place of power cuts.
//
// tryKillAlone may take a shortcut first. Step 1 is skipped if the failed cycle itself shows that its only fault is the cause.
// If step 1 cannot repeat the failure, the diagnosis gets no case.
func (d *diagnoser) findCause(isThorough bool) error {
	isShown := true
	own := d.symptom
	isOwnCycle := d.isOwnCycle()
	options := d.options()
	if own.Disk == "" && own.Message == "" {
		options.Cycles = killsForRace
		if killed, fails := d.tryKillAlone(); fails {
			d.diagnosis.Cases = []metrics.Symptom{own, d.caseOf(killed, true)}
			d.suspected = killed
			return d.storeEvidence(killed)
		}
	}
	if !isOwnCycle {
		smaller, needsAll, _ := minimize.Isolate(d.suspected, d.options()) // only the time can end it
		if smaller == nil {
			return nil
		}
		d.suspected = *smaller
		isShown = needsAll
		own = d.caseOf(d.suspected, isShown)
	}
	if d.tryEachRole() {
		isOwnCycle = false
		own = d.caseOf(d.suspected, isShown)
	}
	if i := slices.IndexFunc(d.record.Symptoms, func(s metrics.Symptom) bool { return s.Signature == own.Signature }); i >= 0 && isOwnCycle {
		own.PowerCut = d.record.Symptoms[i].PowerCut // the milder cases decide whether its files are blamed
	}
	own.Cause.Schedule = d.brief(d.suspected)
	d.diagnosis.Cases = []metrics.Symptom{own}
	d.diagnosis.Hint = findingOf(d.record, own).Hint
	milder, isMildest, _ := minimize.Soften(d.suspected, isThorough, options)
	smallest := d.suspected
	for _, c := range milder {
		d.diagnosis.Cases = append(d.diagnosis.Cases, d.caseOf(c, isShown))
		smallest = c
	}
	d.smallestCause().Mildest = isMildest && isShown
	return d.storeEvidence(smallest)
}

// isOwnCycle reports whether the failed cycle itself shows that its only fault is the cause.
func (d *diagnoser) isOwnCycle() bool {
	return len(d.suspected.Faults()) <= 1 && d.symptom.Cause.Shown && !d.isNarrowed
}

// tryEachRole runs a single fault that hits several roles at each of them alone. It reports whether one of these cases has failed, and
// makes that the suspected one.
func (d *diagnoser) tryEachRole() bool {
	faults := d.suspected.Faults()
	if len(faults) != 1 || faults[0].Spec.ActsOnLinks() || d.symptom.Request != "" {
		return false
	}
	for _, one := range d.suspected.AtEachRole(d.record.Roles) {
		if t, _ := d.compare(one, minimize.Limits{Cycles: 1, Failures: 1}); t.Failed > 0 { // the later trials notice the end of the time
			d.suspected = one
			return true
		}
	}
	return false
}

// tryKillAlone runs a kill in place of a single power cut whose cause is not shown yet, as on a cluster that earlier cycles have used.
// It reports whether the kill fails too. This skips repeating the power cut on a new cluster, which might take all the time.
func (d *diagnoser) tryKillAlone() (killed reproducer.Case, fails bool) {
	alone := d.suspected
	alone.Before = nil
	killed = minimize.WithoutPowerCuts(alone, d.options().Kinds)
	if d.symptom.Cause.Shown || len(alone.Faults()) != 1 || killed.Key() == alone.Key() {
		return killed, false
	}
	t, _ := d.compare(killed, minimize.Limits{Cycles: killsForRace, Failures: 1}) // the later trials notice the end of the time
	return killed, t.Failed > 0
}

func (d *diagnoser) brief(c reproducer.Case) string {
	return c.WithRoles(d.failure.Plan.Service.Roles).Schedule().Brief()
}

func (d *diagnoser) smallestCause() *metrics.Attribution {
	return &d.diagnosis.Cases[len(d.diagnosis.Cases)-1].Cause
}

// caseOf returns the symptom with which a case has failed. isShown says that the failure needs all faults of the case. Otherwise the
// symptom is judged like that of an ordinary cycle, which leaves open which of its faults is the cause.
func (d *diagnoser) caseOf(c reproducer.Case, isShown bool) metrics.Symptom {
	e, _ := d.firstFailure(c)
	record := *e.Record
	if !isShown {
		record.Purpose = ""
	}
	s, _ := d.find(record)
	isShownByTrial := isShown && len(c.Before) == 0 && len(s.Cause.Faults) > 0
	s.Cause.Shown = s.Cause.Shown || isShownByTrial
	s.Cause.Schedule = d.brief(c)
	s.Reason = cmp.Or(s.Reason, findingOf(record, s).Reason)
	return s
}

// trialsFolder holds the cycle of each smallest case of a diagnosis, within the folder of the campaign.
const trialsFolder = "trials"

// storeEvidence saves the failed cycle of the smallest case in a folder of its own. It saves nothing if no trial has run that case,
// because the campaign's own cycle is the evidence then.
func (d *diagnoser) storeEvidence(smallest reproducer.Case) error {
	e, s := d.firstFailure(smallest)
	if e.Record == nil {
		return nil
	}
	d.diagnosis.Hint = findingOf(*e.Record, s).Hint
	p := d.failure.Plan
	folder := nextTrialFolder(p.Dir)
	dir := filepath.Join(p.Dir, folder)
	trial := evidence{plan: e.plan, began: d.began, cycles: []event.Event{e.Event}}
	if err := trial.store(dir, p.systemFile, reproducer.File{}); err != nil {
		return err
	}
	subject := metrics.Diagnosis{ // lets "chaosctl show" pick the failure that the trial is about
		Schedule: e.Record.FaultSpec, Signature: s.Signature, Scope: s.Scope, Hint: d.diagnosis.Hint,
		Cases: []metrics.Symptom{d.diagnosis.Cases[len(d.diagnosis.Cases)-1]},
	}
	d.smallestCause().Folder = folder
	return reports.WriteDiagnoses(dir, []metrics.Diagnosis{subject})
}

// nextTrialFolder returns a name that is short enough for a command on one line.
func nextTrialFolder(campaign string) string {
	for number := 1; ; number++ {
		folder := filepath.Join(trialsFolder, strconv.Itoa(number))
		if _, err := os.Lstat(filepath.Join(campaign, folder)); err != nil {
			return folder
		}
	}
}

// adopt takes the result of minimize, which has had more time for a rare failure.
func (d *diagnoser) adopt(m Minimized, e evidence) error {
	smallest := m.Smallest.Case
	d.add(smallest, e)
	if first, _ := d.firstFailure(smallest); first.Record != nil {
		d.diagnosis.Cases = []metrics.Symptom{d.caseOf(smallest, m.Complete)}
	}
	return d.storeEvidence(smallest)
}

// findingOf returns the finding of the checker that has seen a symptom, or the zero value.
func findingOf(r metrics.Record, s metrics.Symptom) metrics.Finding {
	for _, f := range r.Findings {
		if f.Checker == s.Checker {
			return f
		}
	}
	return metrics.Finding{}
}
