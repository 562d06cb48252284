package repeat

import (
	"fmt"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// CutOn returns the disks on which a cycle has cut the power, joined with others.
func CutOn(r metrics.Record, others ...string) []string {
	disks := slices.Clone(others)
	for _, w := range r.FaultWindows {
		if w.Facts[history.DisksModelled] > 0 {
			disks = append(disks, history.ModelDisk)
		} else if w.Facts[history.DisksCut] > 0 {
			disks = append(disks, history.DriveDisk)
		}
	}
	slices.Sort(disks)
	return slices.Compact(disks)
}

// Disk returns the disk on which the tries must run, or "" if either will do.
func (t *Tally) Disk() string {
	if len(t.task.CutOn) != 1 {
		return ""
	}
	return t.task.CutOn[0]
}

// otherDisk says why the disk of a cycle proves no fix, or returns "". Each disk has states that the other one lacks.
func (t Task) otherDisk(r metrics.Record) string {
	for _, disk := range CutOn(r) {
		if len(t.CutOn) > 0 && !slices.Contains(t.CutOn, disk) {
			return fmt.Sprintf("the power was cut on the %s, and it has failed only on the %s: %s", disk, t.CutOn[0], remedyOn(disk))
		}
	}
	return ""
}

func remedyOn(disk string) string {
	if disk == history.ModelDisk {
		return "replay it as root in a sandbox"
	}
	return "replay it on a host where the node runs on the disk model"
}
