package minimize

import (
	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/runner/reproducer"
)

// The plain ways to end a node, from the harshest to the mildest.
const (
	powerCut = "power_cut"
	kill     = "kill"
	stop     = "stop"
)

// Soften returns ever milder forms of a case that have failed too. It reports whether all forms below the last one have passed. Unless
// it is thorough, it only asks whether the failure needs its power cuts. Options.Cycles can give that question more tries.
func Soften(c reproducer.Case, isThorough bool, o Options) (failed []reproducer.Case, isMildest bool, _ error) {
	if isThorough && len(c.Faults()) > 0 {
		unharmed := c.Keeping(func(int) bool { return false })
		t, err := o.Try(unharmed, Limits{Cycles: 1, Failures: 1, Until: end, IsComparison: true})
		if t.Failed > 0 {
			return []reproducer.Case{unharmed}, true, err
		}
	}
	changes := []change{asKind(o.Kinds, c.Nodes, powerCut, kill)}
	if isThorough {
		changes = append(changes, unaimed(o.Kinds, c.Nodes), mildest, asKind(o.Kinds, c.Nodes, kill, stop))
	}
	isMildest = true
	for i, change := range changes {
		milder := c.Replacing(change)
		if milder.Key() == c.Key() {
			continue
		}
		tries := briefTries
		if i == 0 {
			tries = max(tries, o.Cycles)
		}
		t, err := o.Try(milder, Limits{Cycles: tries, Failures: 1, Until: end, IsComparison: true})
		if t.Failed > 0 {
			c = milder
			failed = append(failed, c)
		}
		if err != nil {
			return failed, false, err
		}
		isMildest = isMildest && (t.Failed > 0 || t.Cycles >= tries/2)
	}
	return failed, isMildest, nil
}

// WithoutPowerCuts returns a case that kills its nodes instead.
func WithoutPowerCuts(c reproducer.Case, kinds []fault.Kind) reproducer.Case {
	return c.Replacing(asKind(kinds, c.Nodes, powerCut, kill))
}

// change is an argument of reproducer.Case.Replacing.
type change = func(position int, f fault.Fault) fault.Fault

// endingOf returns the kind in which a fault ends, or else its own.
func endingOf(f fault.Fault) string {
	kinds := metrics.KindsIn(f.String())
	return kinds[len(kinds)-1]
}

// asKind lets the faults that end nodes in one way do it in another.
func asKind(kinds []fault.Kind, nodes int, from, to string) change {
	return func(_ int, f fault.Fault) fault.Fault {
		switch {
		case f.Spec.Name == from:
			return plain(kinds, nodes, to, f)
		case f.Param("end") == from:
			return reproducer.WithParams(f, map[string]string{"end": to})
		}
		return f
	}
}

// unaimed lets the faults that end nodes at some step do it at any time.
func unaimed(kinds []fault.Kind, nodes int) change {
	return func(_ int, f fault.Fault) fault.Fault {
		if ending := endingOf(f); ending != f.Spec.Name {
			return plain(kinds, nodes, ending, f)
		}
		return f
	}
}

func mildest(_ int, f fault.Fault) fault.Fault {
	for milder, ok := f.Milder(); ok; milder, ok = milder.Milder() {
		f = milder
	}
	return f
}

// plain returns a fault of a kind that hits the same nodes for as long. It returns the fault itself if that kind cannot.
func plain(kinds []fault.Kind, nodes int, kind string, f fault.Fault) fault.Fault {
	kept := []string{"down"}
	if nodes > 1 { // otherwise it is needless, and not every kind takes "all"
		kept = append(kept, "node")
	}
	if f.Spec.Name == kill {
		kept = append(kept, "request", "nth", "wait", "peers")
	}
	written := faultexpr.Read(f.String()).Only(kept...)
	written.Kind = kind
	changed, err := fault.Parse(kinds, written.String())
	if err != nil {
		return f
	}
	return changed
}
