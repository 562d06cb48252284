package metrics

import (
	"cmp"
	"slices"

	"chaosctl/internal/metrics/harshness"
	"chaosctl/metrics/history"
)

// Attribution says which faults a failure needs, or else which ones came before it.
type Attribution struct {
	Faults []string `json:"faults,omitempty"` // kinds, in the order in which they began
	// Names has one text for each fault. Faults also counts how one ends its node: "crash_at" here is "crash_at" and "kill" there.
	Names  []string `json:"names,omitempty"`
	Points []string `json:"points,omitempty"` // where they have held a thread
	// Shown means that the failure has happened with only these faults. Otherwise, any of them may be harmless.
	Shown bool `json:"shown"`
	// Harshness grows from 0, for faults that end no process, over a stop, a kill and a power cut, to a fault of the disk.
	Harshness int `json:"harshness"`
	// Disk is the Scope.Disk that a loss needs, or "unknown".
	Disk string `json:"disk,omitempty"`

	// Of the smallest case that has failed, if trials have run:
	Schedule string `json:"schedule,omitempty"`
	Mildest  bool   `json:"mildest,omitempty"` // its milder forms have run without the failure
	Folder   string `json:"folder,omitempty"`  // has its cycle, within the folder of the campaign
}

const unknownDisk = "unknown"

// diskOf returns the harm to the disk that is to blame. Summaries of earlier releases have only a scope.
func (a Attribution) diskOf(s Scope) string { return cmp.Or(a.Disk, s.Disk) }

func (a Attribution) heading(s Scope, title string) string {
	s.Disk = a.diskOf(s)
	return s.Heading(title)
}

// Headline is Heading without a harm to the disk that the failure may not need.
func (f Failure) Headline() string { return f.Cause.heading(f.Scope, f.Title) }

// Headline is Heading without a harm to the disk that the failure may not need.
func (s Symptom) Headline() string { return s.Cause.heading(s.Scope, s.Title) }

// Diagnosis is the result of the trials for one failure. It holds for all cycles of a campaign that have its schedule.
//
// A history cannot tell which fault of "pause then at once power_cut" has lost a write. So a campaign runs each alone. If the power cut
// fails, that is the first case. If a kill in its place fails too, that is the second one, and no report blames a missing sync.
type Diagnosis struct {
	Schedule  string    `json:"schedule"`
	Signature Signature `json:"signature"`
	Scope

	// Cases has the failure as its trials have shown it. The first has a part of the schedule's own faults, and the others milder ones.
	Cases []Symptom `json:"cases,omitempty"`
	Hint  string    `json:"hint,omitempty"` // as in Finding, of the last case
	// Known accepts the failure, because the other faults of the schedule do not cause it.
	Known *KnownFailure `json:"known,omitempty"`

	// Narrowing replaces all other fields but the signature. It holds for all schedules.
	Narrowing *Narrowing `json:"narrowing,omitempty"`
}

// isAbout takes a symptom as it is stored. Tracing it to a request may have changed its scope since.
func (d Diagnosis) isAbout(s Symptom) bool {
	if d.Narrowing != nil {
		return s.Signature.WithAnyMessage() == d.Signature
	}
	return s.Signature == d.Signature && (s.Overlaps(d.Scope) || len(s.Candidates) > 0 && d.Request != "")
}

// diagnosisOf returns the zero value if no trial has run.
func diagnosisOf(r Record, s Symptom) Diagnosis {
	for _, d := range r.Diagnoses {
		if d.Narrowing == nil && d.Signature == s.Signature && d.Operation == s.Operation && d.Request == s.Request {
			return d
		}
	}
	return Diagnosis{}
}

// attributed gives a symptom its Cause, and removes the blame that neither a trial nor the cycle itself supports.
func attributed(r Record, s Symptom) Symptom {
	cases := diagnosisOf(r, s).Cases
	if len(cases) == 0 {
		return attributedWithoutTrial(r, s)
	}
	smallest := cases[len(cases)-1]
	s.Disk = cases[0].Disk
	s.Request = smallest.Request
	s.Role = smallest.Role
	s.Interruption = tracedIn(s, smallest)
	s.IsUnlinked = s.IsUnlinked || smallest.IsUnlinked
	if smallest.Interruption != nil {
		s.Disk = smallest.Disk
		s.Writes = ""
		s.Candidates = nil
	}
	s.Title = smallest.Title
	s.Cause = smallest.Cause
	if smallest.PowerCut == nil || s.lacksLinkToDisk() {
		s.PowerCut = nil
	}
	return s
}

// tracedIn returns the interruption that a trial has shown. It keeps the steps of the cycle itself, because its story shows them.
func tracedIn(own, trial Symptom) *Interruption {
	if trial.Interruption == nil {
		return nil
	}
	i := *trial.Interruption
	i.Fault = ""
	i.Key = ""
	i.Steps = nil
	if own.Interruption != nil && own.Interruption.Request == i.Request {
		i.Fault = own.Interruption.Fault
		i.Key = own.Interruption.Key
		i.Steps = own.Interruption.Steps
	}
	return &i
}

// lacksLinkToDisk reports whether only the order of events links a failure to unsynced files. A double charge after a power cut needs
// just a lost response, for example.
func (s Symptom) lacksLinkToDisk() bool {
	isUnspecific := s.Checker == RecoveryTimeCheck || s.isOfInvariant()
	return isUnspecific && s.Disk == "" && s.Message == "" && !s.Cause.Mildest
}

func attributedWithoutTrial(r Record, s Symptom) Symptom {
	faults := faultsBefore(r, s)
	s.Cause = Attribution{Points: heldPoints(faults), Harshness: int(harshness.Of(faults...)), Disk: s.Disk}
	for _, w := range faults {
		s.Cause.Faults = withNew(s.Cause.Faults, KindsIn(w.Fault)...)
		s.Cause.Names = withNew(s.Cause.Names, nameOf(w.Fault))
	}
	mayHaveUnseenEffect := len(faults) == 0 && (s.Suspects == nil || slices.ContainsFunc(r.FaultWindows, s.follows))
	s.Cause.Shown = areOfOneKind(faults) && len(r.PrecededBy) == 0 && !mayHaveUnseenEffect
	if s.Suspects == nil || r.Purpose == ForTrial {
		return s
	}
	disks := disksOf(suspectsOf(r, s))
	if len(disks) > 1 && s.Disk != "" {
		s.Cause.Disk = unknownDisk
	}
	if !slices.Equal(disks, []string{PowerCutDisk}) || s.lacksLinkToDisk() {
		s.PowerCut = nil
	}
	return s
}

// smallerTrial returns Failure.Trial.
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
	if trial.Loss != nil {
		trial.Loss = &Loss{Shape: trial.Loss.Shape, AtMS: trial.Loss.AtMS} // as it is stored
	}
	return &trial
}

// disksOf returns the different values of Scope.Disk that some faults would have alone.
func disksOf(faults []history.FaultWindow) (disks []string) {
	for _, w := range faults {
		disks = withNew(disks, diskAfter(w))
	}
	return disks
}

// hintOf returns the hint of a finding, or that of the smallest case with its failure.
func hintOf(r Record, f Finding) string {
	for _, d := range r.Diagnoses {
		if len(d.Cases) > 0 && d.Cases[0].Checker == f.Checker {
			return d.Hint
		}
		if len(d.Cases) > 0 && d.Cases[0].covers(f.Checker) {
			return ""
		}
	}
	return f.Hint
}
