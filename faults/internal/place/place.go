// Package place has the parameters with which faults aim: at a call on files in a phase of the node, or at a request.
package place

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
)

// The phases of a node.
const (
	load    = "load"
	Start   = "start"    // on its old data, until it is ready and has sent a message
	CatchUp = "catch-up" // after its first message
)

// AnyCall stands for all calls that a fault accepts.
const AnyCall = "any"

const maxAway = 10 * time.Minute

// Place is where a fault acts, apart from the call.
type Place struct {
	Files  filecall.Files
	During string
	Away   time.Duration // how long the node is down before a restart
}

// FileParams declares the parameters for Place.Files.
func FileParams() []fault.Param {
	return []fault.Param{
		{Name: "file", Default: filecall.AnyFile, Range: "a pattern such as *.wal or snap/*", Help: "the files on which the call counts"},
		{Name: "wildcard", Default: "any", Range: "any or id", Help: "id: file is a pattern of the profile, whose * stands only for a number or an id"},
	}
}

// PhaseParams declares the parameters for Place.During and Place.Away.
func PhaseParams() []fault.Param {
	return []fault.Param{
		{
			Name: "during", Default: load, Range: "load, start or catch-up",
			Help: "start restarts the node, and catches it before it is ready or sends a message; catch-up catches it after that message",
		},
		{Name: "away", Default: "0s", Range: "a duration from 0s to 10m", Help: "how long the node is down before that restart"},
	}
}

// Read reads the parameters of FileParams and PhaseParams.
func Read(p *fault.Params) Place {
	at := Place{
		Files:  filecall.Files{Pattern: p.Text("file"), IsExact: p.Choice("wildcard", "any", "id") == "id"},
		During: p.Choice("during", load, Start, CatchUp),
		Away:   p.DurationWithin("away", 0, maxAway),
	}
	for _, param := range slices.Concat(FileParams(), PhaseParams()) {
		p.OmitDefault(param.Name)
	}
	if _, err := path.Match(at.Files.Pattern, ""); err != nil || at.Files.Pattern == "" {
		p.Reject("file", "is not a pattern")
	}
	if path.IsAbs(at.Files.Pattern) {
		p.Reject("file", "is not relative to the node's directory")
	}
	if at.Away > 0 && !at.RestartsNode() {
		p.Reject("away", "needs during=start or during=catch-up")
	}
	return at
}

// RestartsNode reports whether the fault must restart the node to reach its phase.
func (at Place) RestartsNode() bool { return at.During == Start || at.During == CatchUp }

// burstPacer is the fault.Pacer of a cycle, whose clients may send bursts.
type burstPacer interface {
	AwaitBurst(ctx context.Context, since time.Duration)
}

// StayAway returns when a node that has just ended may restart. As with a downtime, it misses the rest of a burst.
func (at Place) StayAway(ctx context.Context, t fault.Target) {
	since := t.Elapsed()
	wait.Sleep(ctx, at.Away)
	if pacer, ok := t.Pacer.(burstPacer); ok {
		pacer.AwaitBurst(ctx, since)
	}
}

// Calls returns the calls in a value such as sync+rename, or false if one is not accepted. AnyCall selects all that are.
func Calls(value string, accepted []string) (calls []string, ok bool) {
	if value == AnyCall {
		return accepted, true
	}
	calls = strings.Split(value, "+")
	return calls, !slices.ContainsFunc(calls, func(call string) bool { return !slices.Contains(accepted, call) })
}

// Hooks returns the hooks of the nodes that a fault may hit, by node.
func Hooks(s fault.Setup, canBe func(node int) bool) []*callhook.Node {
	cluster, _ := fault.Once(s, callhook.Key{}, callhook.Builder(s.Cleanup)) // it cannot fail
	hooks := make([]*callhook.Node, len(s.Nodes))
	for i, node := range s.Nodes {
		if canBe(i) {
			hooks[i] = cluster.Node(i, node.Dir, node.WrapCommand)
		}
	}
	return hooks
}
