package disk

import (
	"context"
	"errors"
	"strconv"

	"chaosctl/cluster/disk/nodedisk"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

var errNotPrepared = errors.New("it was not prepared before the nodes started")

// PowerCut kills nodes and removes all data that they had not synced. SIGKILL alone removes nothing, because the kernel still
// writes the data.
func PowerCut() fault.Kind {
	node := targetNodesParam("primary", "the nodes that lose power at the same time")
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "power_cut",
			Summary: "kill nodes (SIGKILL); they return without everything that they had not synced (fsync)",
			Params: []fault.Param{node, {
				Name: "torn", Default: "false", Range: "true, false or appends",
				Help: "cut the power during a flush, and keep a random part of the sectors that were not flushed; appends: also at the ends of files",
			}, fault.DownParam(), {
				Name: "silent", Default: "false", Range: "true or false",
				Help: "close no connection: other nodes get no response until the nodes are back, and then a reset when they send",
			}},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs: fault.Needs{
				Lab:    []lab.Capability{lab.Signals, lab.LocalFiles},
				Kernel: "5.8", // LOOP_CONFIGURE, and the end of a seccomp listener
			},
		},
		Variants: []string{"", "", "torn=true", "torn=appends"},
		Widest:   []string{"node=all"},
		Weight:   fault.Common,
		Tactics: []fault.Tactic{
			{Target: fault.OnSync},
			{Target: fault.OnRole, Variants: []string{"node=all,torn=appends", "node=all"}},
			{Target: fault.OnRole, Params: "silent=true"},
		},
		New: func(p *fault.Params) fault.Injector {
			p.OmitDefault("torn")
			tearsAppends := p.Text("torn") == "appends"
			p.OmitDefault("silent")
			isSilent := p.Bool("silent")
			if isSilent {
				p.Need(lab.Silence)
			}
			return powerCut{targetNodes: readTargetNodes(p), torn: tearsAppends || p.Bool("torn"), tearsAppends: tearsAppends, isSilent: isSilent}
		},
	}
}

type powerCut struct {
	targetNodes
	torn, tearsAppends bool
	isSilent           bool
	disks              []*fault.Disk // by node, once prepared
}

// RefineSpec implements fault.Refiner. No write overlaps a fault that ends all nodes.
func (p powerCut) RefineSpec(s *fault.Spec) {
	hitsPrimary := p.all || p.node.String() == "primary"
	s.Coverage = fault.Coverage{MidWrite: hitsPrimary, Overlap: !hitsPrimary}
}

// NeedsData tells the search that a silent power cut also tests the peers of a node without data.
func (p powerCut) NeedsData() bool { return !p.isSilent }

// Soften implements fault.Softener. Silence goes first, because a failure with it may have to wait for timeouts.
func (p powerCut) Soften() (param, value string, milder fault.Injector) {
	if p.isSilent {
		p.isSilent = false
		return "silent", "false", p
	}
	if !p.torn {
		return "", "", nil
	}
	p.torn, p.tearsAppends = p.tearsAppends, false
	return "torn", strconv.FormatBool(p.torn), p
}

// Preflight implements fault.Preflighter.
func (p powerCut) Preflight(ctx context.Context, host lab.Host) error {
	return nodedisk.Require(ctx, host)
}

// Prepare gives each node that may lose power a disk of its own.
func (p powerCut) Prepare(ctx context.Context, s fault.Setup) (fault.Injector, error) {
	disks, err := s.Disks(ctx, p.canBe)
	p.disks = disks
	return p, err
}

// Inject kills the nodes and returns once their unsynced data is removed.
func (p powerCut) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	if p.disks == nil {
		return nil, errNotPrepared
	}
	nodes, err := p.choose(t)
	if err == nil && p.isSilent {
		t, err = t.Silently()
	}
	if err != nil {
		return nil, err
	}
	var w history.FaultWindow
	if p.tearsAppends {
		w, err = t.CutPowerInAppends(ctx, p.disks, nodes...)
	} else {
		w, err = t.CutPower(ctx, p.disks, p.torn, nodes...)
	}
	if err != nil {
		return nil, err
	}
	return t.Active(w, nil), nil
}
