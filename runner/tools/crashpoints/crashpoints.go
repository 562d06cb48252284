// Package crashpoints records the life of one node, gives it a crash or an error at its calls, and checks what it has afterwards.
package crashpoints

import (
	"time"

	"chaosctl/cluster/disk/nodedisk"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
)

// The faults of schedules with crash points.
const (
	tearsAppends = schedule.CrashPointFault + "(torn=appends)"
	tearsSectors = schedule.CrashPointFault + "(torn=true)"
)

// Faults returns the faults for the schedules of a search that have crash points.
func Faults() []string { return []string{tearsAppends, tearsSectors, schedule.ErrorPointFault} }

// CheckDisk returns an error if no disk of a host can record a service. The model cannot rebuild the overlay of an image.
func CheckDisk(service system.Kind, host lab.Host) error {
	if len(service.Images) == 0 || nodedisk.HasDrives(host) {
		return nil
	}
	return &fault.UnsupportedError{Reason: "crash points of an image need the simulated drive", Remedy: "run as root, with loop devices and FUSE"}
}

// Task says what to record and which points to check. The command crash-points stores it beside the recording.
type Task struct {
	Campaign     runner.Campaign `json:"campaign"` // with one node and the fault none
	IncludeStart bool            `json:"include_start,omitempty"`
	TearsAppends bool            `json:"tears_appends,omitempty"`
	Errors       bool            `json:"errors,omitempty"` // each distinct call also fails once
	// FullDisk adds to Errors. It is a setting of its own, so that the points of a stored task without it keep their numbers.
	FullDisk bool `json:"full_disk,omitempty"`
	// For is how long the recording may wait for rare operations. With 0, it has the writes of the campaign, and all flushes are checked.
	For time.Duration `json:"for_ns,omitempty"`

	Dir      string `json:"dir"`
	IsRepeat bool   `json:"is_repeat,omitempty"` // the folder has the recording already
	Point    int    `json:"point,omitempty"`     // the only one to check; 0 for all
}

// Course returns the course of a campaign that carries out the task in one cycle.
func (t Task) Course() runner.Course {
	cut := tearsSectors
	if t.TearsAppends {
		cut = tearsAppends
	}
	options := schedule.Options{CrashPoints: schedule.AllCrashPoints, Record: t.For, IncludeStart: t.IncludeStart, Errors: t.Errors}
	return runner.Course{
		Faults: []string{cut + " " + options.String()}, First: 1, Cycles: 1, Parallel: 1, FailFast: t.Campaign.FailFast,
		Sweep: &runner.Sweep{Folder: t.Dir, IsRepeat: t.IsRepeat, Point: t.Point, FullDisk: t.FullDisk},
	}
}

// taskOf returns the task of a cycle. It reverses Task.Course.
func taskOf(c runner.Campaign, r *cycle.Runner, number int) Task {
	s := r.Schedule
	t := Task{Campaign: c, For: s.RecordingTime(), IncludeStart: s.IncludeStart, TearsAppends: s.Faults()[0].Param("torn") == "appends"}
	t.Errors = s.Errors || crashplan.Errno(s.Faults()[0].Spec.Name) != 0
	t.Campaign.Settings = r.Settings
	if s.CrashPoints == schedule.AllCrashPoints {
		number-- // the first cycle has the seed of its campaign, with which stored recordings were torn
	}
	t.Campaign.Seed += cycle.Seed(number) << 32
	t.FullDisk = c.Sweep == nil || c.Sweep.FullDisk
	if c.Sweep != nil {
		t.Dir = c.Sweep.Folder
		t.IsRepeat = c.Sweep.IsRepeat
		t.Point = c.Sweep.Point
	}
	return t
}
