// Package faults lists the built-in faults. Package fault defines what a fault is, and has the helpers for writing one.
package faults

import (
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/clock"
	"chaosctl/faults/internal/crashat"
	"chaosctl/faults/internal/disk"
	"chaosctl/faults/internal/message"
	"chaosctl/faults/internal/network"
	"chaosctl/faults/internal/process"
	"chaosctl/faults/internal/resource"
)

// Builtin returns the built-in kinds of faults, sorted by name.
func Builtin() []fault.Kind {
	return []fault.Kind{
		network.Bandwidth(),
		clock.Skew(),
		disk.Corrupt(),
		resource.CPUPressure(),
		crashat.Kind(),
		process.CrashLoop(),
		message.DelayRequests(),
		disk.Error(),
		disk.Full(),
		network.DNSError(),
		message.DropAcks(),
		message.DuplicateRequests(),
		resource.FileLimit(),
		network.Flapping(),
		message.HTTPError(),
		process.AtRequest(process.Kill()),
		process.KillPrimary(),
		network.Latency(),
		disk.Lose(),
		process.LoseNodes(),
		resource.MemoryLimit(),
		network.OneWayPartition(),
		network.PacketLoss(),
		network.Partition(),
		network.Bridge(),
		network.Ring(),
		process.AtRequest(process.Pause()),
		disk.PowerCut(),
		message.Reorder(),
		disk.ReplaceMember(),
		message.ResetConnections(),
		disk.Revert(),
		process.RollingRestart(),
		message.ServerError(),
		disk.Slow(),
		process.AtRequest(process.Stop()),
		process.Upgrade(),
	}
}
