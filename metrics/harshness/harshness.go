// Package harshness orders faults by how much they take from a node. A failure at a milder fault is the graver one.
package harshness

import (
	"syscall"

	"chaosctl/metrics/history"
)

// Level is higher for a harsher fault.
type Level int

// The levels.
const (
	Running Level = iota // the processes live on
	Stop
	Kill
	PowerCut
	TornPowerCut
	DiskFault
)

// Of returns the level of the harshest of some faults, from their evidence.
func Of(windows ...history.FaultWindow) Level {
	level := Running
	for _, w := range windows {
		level = max(level, ofOne(w))
	}
	return level
}

func ofOne(w history.FaultWindow) Level {
	signal, hasSignal := w.Facts["signal"]
	switch {
	case w.DiskFailed, w.Disk != history.DiskIntact && w.Disk != history.DiskGone:
		return DiskFault
	case w.Facts["cached_sectors_kept"]+w.Facts["appends_torn"] > 0:
		return TornPowerCut
	case w.Facts[history.DisksCut] > 0:
		return PowerCut
	case !EndsNodes(w):
		return Running
	case hasSignal && signal != int64(syscall.SIGKILL) && w.Facts["killed_after_grace"] == 0:
		return Stop
	}
	return Kill
}

// EndsNodes reports whether a fault has ended the processes of its nodes.
func EndsNodes(w history.FaultWindow) bool {
	return w.Killed || w.Restarted || w.Facts[history.OOMKills] > 0
}

// Ending returns the plain kind of fault that ends nodes with this level, or "" if there is none.
func (l Level) Ending() string {
	switch l {
	case Stop:
		return "stop"
	case Kill:
		return "kill"
	case PowerCut, TornPowerCut:
		return "power_cut"
	default:
		return ""
	}
}
