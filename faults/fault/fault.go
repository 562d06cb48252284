package fault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
)

// Fault is a kind of fault with its parameters. Parse returns one, but the exported fields are enough.
type Fault struct {
	Name     string // the kind's name or the alias that the user gave
	Spec     Spec
	Text     string        // with every parameter, in the syntax that Parse reads
	Duration time.Duration // between injection and healing; 0 for a fault that has no end
	Injector Injector
	// UntilSettled is set if a cycle heals the fault only after the nodes have settled; see Outlaster.
	UntilSettled bool
	// Down is the time after which a cycle restarts the killed nodes; 0 for after the round. See DownParam.
	Down time.Duration

	parsedBy *Kind             // nil unless Parse has returned the fault
	values   map[string]string // of the parameters, as in Text
	drawn    map[string]string // see WithDrawn
	nodes    []nodeParam
	spared   uint64 // the nodes that it must not hit, one bit each
}

// nodeParam is a parameter that selects nodes.
type nodeParam struct {
	name, accepted string
	value          interface{ problem(nodes int) string }
}

// String returns the fault with every parameter.
func (f Fault) String() string { return cmp.Or(f.Text, f.kind()) }

// Brief returns the fault with only those parameters that differ from their defaults. The parameter "for" is the field Duration.
func (f Fault) Brief() string {
	if f.values == nil {
		return f.String()
	}
	return f.brief().String()
}

func (f Fault) kind() string { return cmp.Or(f.Spec.Name, f.Name) }

// CheckNodes returns an error, usually a *ParameterError, if the fault needs nodes that a cluster of this size does not have.
func (f Fault) CheckNodes(nodes int) error {
	for _, p := range f.nodes {
		if problem := p.value.problem(nodes); problem != "" {
			return f.named(&ParameterError{Parameter: p.name, Problem: problem, Range: p.accepted})
		}
	}
	if c, ok := f.Injector.(NodeChecker); ok {
		return f.named(c.CheckNodes(nodes))
	}
	return nil
}

// DisksLost returns how many nodes lose synced data if an acknowledged write has this many copies.
func (f Fault) DisksLost(quorum int) int {
	if l, ok := f.Injector.(DiskLoser); ok {
		return max(0, l.DisksLost(quorum))
	}
	return 0
}

// Preflight returns an *UnsupportedError if the host cannot inject the fault.
func (f Fault) Preflight(ctx context.Context, host lab.Host) error {
	if err := f.checkKernel(host); err != nil {
		return err
	}
	programs := f.Spec.Needs.Programs
	features := feature.Behind(f.Spec.Needs.Lab)
	if _, relays := host.(feature.Relayer); relays && slices.Contains(features, feature.Redirect) {
		programs = slices.DeleteFunc(slices.Clone(programs), func(program string) bool { return program == "iptables" })
		features = slices.DeleteFunc(features, func(one feature.Feature) bool { return one == feature.Redirect })
	}
	for _, program := range programs {
		if _, err := host.Program(program); err != nil {
			return &UnsupportedError{Fault: f.kind(), Reason: fmt.Sprintf("%s is not installed: %v", program, err), Remedy: howToInstall(program)}
		}
	}
	if err := feature.Require(ctx, host, features...); err != nil {
		return f.named(err)
	}
	if p, ok := f.Injector.(Preflighter); ok {
		return f.named(p.Preflight(ctx, host))
	}
	return nil
}

func howToInstall(program string) string {
	if debian, ok := map[string]string{"cp": "coreutils", "iptables": "iptables", "mkfs.ext4": "e2fsprogs"}[program]; ok {
		return "install it, on Debian with: apt-get install " + debian
	}
	return "install it, or add its directory to the PATH"
}

// Prepare returns the fault for one cycle, whose nodes have not started yet.
func (f Fault) Prepare(ctx context.Context, s Setup) (Fault, error) {
	p, ok := f.Injector.(Preparer)
	if !ok {
		return f, nil
	}
	if err := f.CheckNodes(len(s.Nodes)); err != nil {
		return Fault{}, err
	}
	if s.Network == nil && slices.Contains(f.Spec.Needs.Lab, lab.Connections) {
		return Fault{}, f.named(sharedNetwork("their connections cannot be told apart"))
	}
	injector, err := p.Prepare(ctx, s)
	if err == nil && injector == nil {
		err = errors.New("its preparation returned no injector")
	}
	if err != nil {
		return Fault{}, f.named(err)
	}
	if loser, ok := f.Injector.(DiskLoser); ok {
		injector = preparedLoser{injector, loser}
	}
	f.Injector = injector
	return f, nil
}

// preparedLoser keeps the number of lost disks with which the schedule was checked.
type preparedLoser struct {
	Injector
	DiskLoser
}

// Inject checks that the target suits the fault, and calls the injector. Errors and evidence get the name of the fault.
func (f Fault) Inject(ctx context.Context, t Target) (Injection, error) {
	if err := f.CheckNodes(len(t.Nodes)); err != nil {
		return nil, err
	}
	switch {
	case f.Injector == nil:
		return nil, f.named(errors.New("it has no injector"))
	case len(t.Nodes) == 0:
		return nil, f.named(errors.New("the target has no nodes"))
	case t.Elapsed == nil:
		return nil, f.named(errors.New("the target has no clock"))
	case t.Network == nil && slices.Contains(f.Spec.Needs.Lab, lab.Links):
		return nil, f.named(sharedNetwork(noSingleLinks))
	case ctx.Err() != nil:
		return nil, f.named(context.Cause(ctx))
	}
	if t.fault, t.started = f, t.Elapsed(); t.Pacer == nil {
		t.Pacer = noClients{}
	}
	injection, err := f.Injector.Inject(ctx, t)
	if err != nil {
		return nil, f.named(err)
	}
	return injection, nil
}

// named adds to an error what authors need not repeat: the name of the fault, and the value and range of a parameter.
func (f Fault) named(err error) error {
	if err == nil {
		return nil
	}
	if missing, ok := errors.AsType[*feature.MissingError](err); ok {
		return &UnsupportedError{Fault: f.kind(), Reason: missing.Reason(), Remedy: missing.Remedy}
	}
	if e, ok := errors.AsType[*UnhealedError](err); ok {
		e.Fault = cmp.Or(e.Fault, f.kind())
	} else if e, ok := errors.AsType[*NoTargetError](err); ok {
		e.Fault = cmp.Or(e.Fault, f.kind())
	} else if e, ok := errors.AsType[*UnsupportedError](err); ok {
		e.Fault = cmp.Or(e.Fault, f.kind())
	} else if e, ok := errors.AsType[*ParameterError](err); ok {
		p, _ := f.Spec.param(e.Parameter)
		e.Fault, e.Value, e.Range = cmp.Or(e.Fault, f.kind()), cmp.Or(e.Value, f.values[e.Parameter]), cmp.Or(p.Range, e.Range, anotherValue)
	} else {
		return fmt.Errorf("fault %s: %w", f.kind(), err)
	}
	return err
}
