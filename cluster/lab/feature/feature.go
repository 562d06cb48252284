// Package feature names what faults and containers need of a kernel, and asks a host to prove it. An installed program or an
// existing device proves nothing: the kernel may lack a module, and a container may forbid a call. Package hostprobe has the probes.
package feature

import (
	"context"
	"fmt"

	"chaosctl/cluster/lab"
)

// Feature completes the sentence "this host cannot".
type Feature string

// The features that a host can prove.
const (
	DropPackets  Feature = "drop packets"
	LosePackets  Feature = "drop random packets"
	DelayPackets Feature = "delay packets"
	Throttle     Feature = "limit bandwidth"
	MatchPorts   Feature = "select packets by port"
	Redirect     Feature = "redirect connections"
	Silence      Feature = "drop connections silently"
	ChangeClock  Feature = "change the clock of a process"
	TraceCalls   Feature = "trace system calls"
	FilterCalls  Feature = "filter system calls"
	MountDisks   Feature = "mount a disk on a loop device"
	CopyFiles    Feature = "copy a folder"
	LimitCPU     Feature = "limit CPU time"
	LimitMemory  Feature = "limit memory"
	LimitPIDs    Feature = "limit the number of processes"
	Containers   Feature = "start a container"
)

// Behind returns the features on which some capabilities of a lab depend.
func Behind(capabilities []lab.Capability) (features []Feature) {
	byCapability := map[lab.Capability]Feature{
		lab.Links: DropPackets, lab.Connections: Redirect, lab.Bandwidth: Throttle, lab.Ports: MatchPorts, lab.Silence: Silence,
	}
	for _, c := range capabilities {
		if f, ok := byCapability[c]; ok {
			features = append(features, f)
		}
	}
	return features
}

// MissingError reports that the use of a feature has failed.
type MissingError struct {
	Feature Feature
	Cause   string
	Remedy  string
}

// Reason returns the error without its remedy.
func (e *MissingError) Reason() string {
	return fmt.Sprintf("this host cannot %s: %s", e.Feature, e.Cause)
}

func (e *MissingError) Error() string { return e.Reason() + "; " + e.Remedy }

// Prover is a lab.Host that can try features.
type Prover interface {
	// Prove uses a feature, and returns a *MissingError if that fails. It leaves nothing behind.
	Prove(ctx context.Context, f Feature) error
}

// Relayer is a lab.Host whose lab intercepts connections with listeners. It needs neither iptables nor Redirect.
type Relayer interface{ RelaysConnections() }

type allowedKey struct{}

// AllowProbes returns a context in which Require may start this executable. A program that only plans campaigns need not serve child
// processes, and would run its own main again.
func AllowProbes(ctx context.Context) context.Context {
	return context.WithValue(ctx, allowedKey{}, true)
}

// AllowsProbes reports whether a context comes from AllowProbes.
func AllowsProbes(ctx context.Context) bool { return ctx.Value(allowedKey{}) != nil }

// Require returns a *MissingError for the first feature that a host lacks. It returns nil if the host is no Prover, or if the context
// allows no probes.
func Require(ctx context.Context, host lab.Host, features ...Feature) error {
	prover, ok := host.(Prover)
	if !ok || !AllowsProbes(ctx) {
		return nil
	}
	for _, f := range features {
		if err := prover.Prove(ctx, f); err != nil {
			return err
		}
	}
	return nil
}
