package faults

import (
	"context"
	"fmt"
	"time"

	"chaosctl/faults/fault"
)

// Fault is a parsed fault. MarshalText returns the parsed text, and String the same fault with all parameters.
//
// Deprecated: Use fault.Fault.
type Fault struct {
	Name string // the kind's name or the alias that the user gave
	text string
	Injector
}

// MarshalText returns the text that Parse read.
func (f Fault) MarshalText() ([]byte, error) { return []byte(f.text), nil }

// UnmarshalText parses a fault.
func (f *Fault) UnmarshalText(text []byte) error {
	parsed, err := Parse(string(text))
	if err == nil {
		*f = parsed
	}
	return err
}

// Parse reads a fault: a name, or name(key=value,key=value). Durations are written as in Go, node
// sets as 0 or 0+2, booleans as true or false. It returns a *SyntaxError, an *UnknownFaultError,
// or one *ParameterError for each mistake, joined.
//
// Deprecated: Use fault.Parse.
func Parse(text string) (Fault, error) {
	f, err := fault.Parse(Builtin(), text)
	if err != nil {
		return Fault{}, err
	}
	return wrap(f, text), nil
}

// CheckNodes returns a *ParameterError if the fault needs nodes that a cluster of this size does
// not have.
func (f Fault) CheckNodes(nodes int) error { return f.unwrap().CheckNodes(nodes) }

// Prepare returns the fault for one cycle.
func (f Fault) Prepare(ctx context.Context, s Setup) (Fault, error) {
	p, ok := f.Injector.(Preparer)
	if !ok {
		return f, nil
	}
	if err := f.CheckNodes(len(s.Nodes)); err != nil {
		return Fault{}, err
	}
	injector, err := p.Prepare(ctx, s)
	if err != nil {
		return Fault{}, err
	}
	f.Injector = injector
	return f, nil
}

// Injector is one kind of fault with its parameters.
//
// Deprecated: Use fault.Injector.
type Injector interface {
	// String returns the fault with every parameter, in the syntax that Parse reads.
	fmt.Stringer
	// Spec describes the kind of fault.
	Spec() Spec
	// Preflight returns an *UnsupportedError if this host cannot inject the fault.
	Preflight(ctx context.Context, host Host) error
	// Duration is the time between injection and healing; 0 for a fault that has no end.
	Duration() time.Duration
	// Inject injects the fault and returns once its effect is confirmed. If it fails, nothing is
	// left behind, except with an *UnhealedError. It returns a *NoTargetError if it would
	// have no effect at this moment, and ErrNodeExited if a node ended on its own.
	Inject(ctx context.Context, t Target) (Injection, error)
}

// Preparer is an Injector that needs something in place before the nodes start, such as a proxy between them or a file
// system for their data.
//
// Deprecated: Use fault.Preparer.
type Preparer interface {
	Injector
	// Prepare changes how the nodes of one cycle start. It returns the injector for this cycle.
	Prepare(ctx context.Context, s Setup) (Injector, error)
}

func wrap(f fault.Fault, text string) Fault {
	wrapped := Fault{Name: f.Name, text: text, Injector: builtin{text: f.Text}}
	if _, ok := f.Injector.(fault.Preparer); ok {
		wrapped.Injector = builtinPreparer{builtin{text: f.Text}}
	}
	return wrapped
}

// unwrap returns the built-in fault, or the description of another one.
func (f Fault) unwrap() fault.Fault {
	if b, ok := f.Injector.(interface{ Builtin() fault.Fault }); ok {
		return b.Builtin()
	}
	return fault.Fault{Name: f.Name, Spec: f.Spec(), Text: f.String(), Duration: f.Duration()}
}

// builtin is a built-in fault as an Injector. It holds only the text, so that equal faults are equal values.
type builtin struct {
	text     string       // with every parameter
	prepared *fault.Fault // nil before Prepare
}

// Builtin returns the fault itself.
func (b builtin) Builtin() fault.Fault {
	if b.prepared != nil {
		return *b.prepared
	}
	f, _ := fault.Parse(Builtin(), b.text) // it was parsed before
	return f
}

func (b builtin) String() string { return b.text }

// Spec implements Injector.
func (b builtin) Spec() Spec { return b.Builtin().Spec }

// Duration implements Injector.
func (b builtin) Duration() time.Duration { return b.Builtin().Duration }

// Preflight implements Injector.
func (b builtin) Preflight(ctx context.Context, host Host) error {
	return b.Builtin().Preflight(ctx, host)
}

// Inject implements Injector.
func (b builtin) Inject(ctx context.Context, t Target) (Injection, error) {
	return b.Builtin().Inject(ctx, t)
}

type builtinPreparer struct{ builtin }

// Prepare implements Preparer.
func (b builtinPreparer) Prepare(ctx context.Context, s Setup) (Injector, error) {
	prepared, err := b.Builtin().Prepare(ctx, s)
	if err != nil {
		return nil, err
	}
	b.prepared = &prepared
	return b, nil
}
