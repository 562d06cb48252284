package metrics

import (
	"cmp"
	"slices"

	"chaosctl/metrics/failure"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
)

// Attribution is the cause of a failure. If Shown is set, it names the faults that are enough for the failure. Otherwise it only names
// the faults that came before it.
type Attribution struct {
	Faults []string `json:"faults,omitempty"` // kinds, in the order in which they began
	// Names has one name for each fault, for people. Faults also lists how a fault ends its node. For example, Names may be
	// ["crash_at"] while Faults is ["crash_at", "kill"].
	Names  []string `json:"names,omitempty"`
	Points []string `json:"points,omitempty"` // the places at which the faults have held a thread
	// Shown means that the failure has happened with only these faults. Otherwise, any of them may be harmless.
	Shown bool `json:"shown"`
	// Harshness ranks the worst of the faults. It is 0 if none ends a process. A stop, a kill, a power cut and a fault of the
	// disk follow, in that order.
	Harshness int `json:"harshness"`
	// Disk is the state of the disk that a loss needs, as in Scope.Disk. It is "unknown" if the suspected faults differ in that,
	// and no trial has decided between them.
	Disk string `json:"disk,omitempty"`

	// Of the smallest case that has failed, if trials have run:
	Schedule string `json:"schedule,omitempty"`
	Mildest  bool   `json:"mildest,omitempty"` // its milder forms have run without the failure
	Folder   string `json:"folder,omitempty"`  // holds its cycle; relative to the folder of the campaign
}

const unknownDisk = "unknown"

func (a Attribution) heading(s Scope, title string) string {
	s.Disk = cmp.Or(a.Disk, s.Disk)
	return s.Heading(title)
}

// Headline returns the title with its scope, such as "Acknowledged writes are lost (at a power cut)". Unlike Scope.Heading, it leaves
// out the power cut or the disk fault if a milder fault has caused the loss too, or another suspected fault may have.
func (f Failure) Headline() string { return f.Cause.heading(f.Scope, f.Title) }

// Headline returns the title with its scope, by the rules of Failure.Headline.
func (s Symptom) Headline() string { return s.Cause.heading(s.Scope, s.Title) }

// Diagnosis is the result of the trials for one failure. It holds for all cycles of a campaign that have its schedule.
//
// A history cannot tell which fault of "pause then at once power_cut" has lost a write. So a campaign runs each alone. If the power cut
// fails, that is the first case. If a kill in its place fails too, that is the second one, and no report blames a missing sync.
type Diagnosis struct {
	Schedule  string    `json:"schedule"`
	Signature Signature `json:"signature"`
	Scope

	// Cases has the symptom of each case that has failed, the mildest last. The first case has some or all of the schedule's own
	// faults. Each later one has milder faults.
	Cases []Symptom `json:"cases,omitempty"`
	Hint  string    `json:"hint,omitempty"` // as in Finding, of the last case
	// Known is the entry that accepts the failure. In trials, the schedule has passed without the faults that the entry names.
	Known *KnownFailure `json:"known,omitempty"`

	// If Narrowing is set, the only other field in use is Signature, and the diagnosis holds for all schedules.
	Narrowing *Narrowing `json:"narrowing,omitempty"`
}

func (d Diagnosis) id() failure.ID { return failure.ID{Signature: d.Signature, Scope: d.Scope} }

// isAbout reports whether the diagnosis belongs to a stored symptom. A symptom with candidates may have been traced to a request since
// it was stored. That changes its scope, so a diagnosis with a request matches it in any scope.
func (d Diagnosis) isAbout(s Symptom) bool {
	if d.Narrowing != nil {
		return s.Signature.WithAnyMessage() == d.Signature
	}
	mayBeTracedSince := len(s.Candidates) > 0 && d.Request != ""
	return s.ID().Is(d.id(), failure.Overlapping) || mayBeTracedSince && s.Signature == d.Signature
}

// diagnosisOf returns the result of the trials for a symptom, or the zero value if none has run.
func diagnosisOf(r Record, s Symptom) Diagnosis {
	const changedByTrials = failure.Overlapping | failure.OtherDisk | failure.OtherWrites | failure.OtherRole
	for _, d := range r.Diagnoses {
		if d.Narrowing == nil && d.Request == s.Request && d.id().Is(s.ID(), changedByTrials) {
			return d
		}
	}
	return Diagnosis{}
}

// attributed returns a symptom with its Cause. If trials have run, the smallest case that has failed supplies the title, the cause,
// the request and the role. The unsynced files in PowerCut stay only if that case blames them too.
func attributed(r Record, s Symptom) Symptom {
	cases := diagnosisOf(r, s).Cases
	if len(cases) == 0 {
		return attributedWithoutTrial(r, s)
	}
	smallest := cases[len(cases)-1]
	s.Disk = cases[0].Disk
	s.Request = smallest.Request
	s.Role = smallest.Role
	if s.isOfInvariant() && (s.Operation == "" || smallest.Request == "") {
		s.Operation = smallest.Operation
	}
	s.Interruption = tracedIn(s, smallest)
	s.IsUnlinked = s.IsUnlinked || smallest.IsUnlinked
	if smallest.Interruption != nil {
		s.Disk = smallest.Disk
		s = s.withoutAge()
		s.Candidates = nil
	}
	s.Title = smallest.Title
	s.Cause = smallest.Cause
	if smallest.PowerCut == nil || s.lacksLinkToDisk() {
		s.PowerCut = nil
	}
	return s
}

// tracedIn returns the interruption that a trial has shown, or nil. The fault, the key and the steps belong to one cycle, so it drops
// those of the trial. It takes them from the cycle's own symptom if that has the same request, because reports show that cycle.
func tracedIn(own, trial Symptom) *Interruption {
	if trial.Interruption == nil {
		return nil
	}
	i := *trial.Interruption
	i.Fault = ""
	i.Key = ""
	i.Steps = nil
	i.TraceID = ""
	if own.Interruption != nil && own.Interruption.Request == i.Request {
		i.Fault = own.Interruption.Fault
		i.Key = own.Interruption.Key
		i.Steps = own.Interruption.Steps
		i.TraceID = own.Interruption.TraceID
	}
	return &i
}

// lacksLinkToDisk reports whether nothing shows that unsynced files have caused a failure, except that it came after a power cut. For
// example, a double charge after a power cut may need only a lost response.
func (s Symptom) lacksLinkToDisk() bool {
	isUnspecific := s.Checker == RecoveryTimeCheck || s.isOfInvariant()
	return isUnspecific && s.Disk == "" && s.Message == "" && !s.Cause.Mildest
}

// attributedWithoutTrial returns a symptom whose Cause lists the faults before it. The cause can count as shown only if these are all
// of one kind, and no earlier cycle has run on the cluster.
func attributedWithoutTrial(r Record, s Symptom) Symptom {
	faults := faultsBefore(r, s)
	s.Cause = Attribution{Faults: namedKinds(faults), Points: heldPoints(faults), Harshness: int(harshness.Of(faults...)), Disk: s.Disk}
	for _, w := range faults {
		s.Cause.Names = withNew(s.Cause.Names, nameOf(w.Fault))
	}
	// A fault that has shown no effect may still have had one.
	mayFollowFault := s.Suspects == nil || slices.ContainsFunc(r.FaultWindows, s.follows)
	mayHaveUnseenEffect := len(faults) == 0 && mayFollowFault
	s.Cause.Shown = areOfOneKind(faults) && len(r.PrecededBy) == 0 && !mayHaveUnseenEffect
	if s.Suspects == nil || r.Purpose == ForTrial {
		return s
	}
	disks := disksOf(suspectsOf(r, s))
	if len(disks) > 1 && s.Disk != "" {
		s.Cause.Disk = unknownDisk
	}
	if !slices.Equal(disks, []string{failure.PowerCutDisk}) || s.lacksLinkToDisk() {
		s.PowerCut = nil
	}
	return s
}

// smallerTrial returns the symptom of the smallest case, for Failure.Trial. It returns nil if no cycle of that case is stored, or if
// the case has the same faults as the record.
func smallerTrial(r Record, s Symptom) *Symptom {
	cases := diagnosisOf(r, s).Cases
	if len(cases) == 0 || s.Cause.Folder == "" {
		return nil
	}
	hasName := func(w history.FaultWindow, name string) bool { return nameOf(w.Fault) == name }
	if len(cases) == 1 && slices.EqualFunc(r.FaultWindows, s.Cause.Names, hasName) {
		return nil
	}
	trial := cases[len(cases)-1]
	if trial.lacksLinkToDisk() {
		trial.PowerCut = nil
	}
	trial.Loss = trial.Loss.stored()
	return &trial
}

// disksOf returns the distinct values of Scope.Disk that the faults would cause, each on its own.
func disksOf(faults []history.FaultWindow) (disks []string) {
	for _, w := range faults {
		disks = withNew(disks, diskAfter(w))
	}
	return disks
}

// hintOf returns the hint for a finding. If trials have diagnosed its failure, that is the hint of the smallest case. A finding that
// only follows from such a failure gets none.
func hintOf(r Record, f Finding) string {
	for _, d := range r.Diagnoses {
		if len(d.Cases) > 0 && d.Cases[0].Checker == f.Checker {
			return d.Hint
		}
		if len(d.Cases) > 0 && d.Cases[0].Covers(f.Checker) {
			return ""
		}
	}
	return f.Hint
}
