// Package conformance checks that a fault or a lab keeps its contract. It treats the fault as a black box, so Go code, descriptions and
// plug-ins get the same checks.
package conformance

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/process/image"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// Result is the outcome of one check.
type Result struct {
	Name string
	Err  error // nil if the fault has passed it
}

const faultProgram = "fault-conformance"

// setUp names the result of everything that fails outside a check.
const setUp = "set-up"

type task struct {
	Fault    string          `json:"fault"` // empty for the lab
	Campaign runner.Campaign `json:"campaign"`
}

// report is a Result as the child sends it.
type report struct {
	Name  string `json:"name"`
	Error string `json:"error,omitempty"`
}

// Fault checks the fault with this text in a child process, which extends its registry for the campaign. The nodes are those of
// the campaign's system if it names one, and else idle processes. Settings of the campaign may be zero.
//
// There is at least one result. The checks end early, with a failed one, if the fault cannot be injected or leaves something behind.
func Fault(ctx context.Context, executable string, base runner.Registry, c runner.Campaign, text string) []Result {
	place, err := base.Lab(c.Lab)
	if err == nil && place.Check != nil {
		err = place.Check(ctx)
	}
	if err != nil {
		return []Result{{setUp, err}}
	}
	o := child.Options{Executable: executable, Program: faultProgram, Sandboxed: place.Sandboxed, Secrets: c.Secrets, Images: image.Dirs(c.Images)}
	o.Marked = place.SharesHost
	name := faultexpr.Read(text).Kind                            // only the child knows the roles that parameters may name
	if s, err := schedule.Parse(base.Faults, name); err == nil { // the child reports a mistake
		o.Janitors = s.Janitors()
	}
	running, err := child.Start(ctx, o, task{text, c})
	if err != nil {
		return []Result{{setUp, err}}
	}
	var results []Result
	isComplete := false
	err = running.Events(func(e event.Event) {
		if isComplete = e.Step == nil; isComplete {
			return
		}
		var r report
		err := json.Unmarshal(e.Step, &r)
		if r.Error != "" {
			err = errors.New(r.Error)
		}
		results = append(results, Result{cmp.Or(r.Name, setUp), err})
	})
	if err == nil && !isComplete {
		err = errors.New("exit status 0")
	}
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		results = append(results, Result{"completion", fmt.Errorf("the process of the checks has ended early: %w", err)})
	}
	return results
}

// Program returns the child process of Fault. The function returns the registry of a campaign.
func Program(extend func(runner.Campaign) (runner.Registry, error)) cluster.Program {
	return child.Task(faultProgram, func(ctx context.Context, t task, parent *child.Parent) error {
		emit := func(name string, err error) {
			r := report{Name: name}
			if err != nil {
				r.Error = cmp.Or(err.Error(), "failed")
			}
			_ = parent.EmitStep(event.StepFinished, r) // child.Serve returns the error
		}
		t.Campaign.Secrets = parent.Secrets
		r, err := extend(t.Campaign)
		if err == nil && t.Fault == "" {
			err = checkLab(ctx, r, t.Campaign, emit)
		} else if err == nil {
			err = checkFault(ctx, r, t, emit)
		}
		if err != nil {
			emit(setUp, err)
		}
		return cmp.Or(context.Cause(ctx), parent.Emit(event.Event{Type: event.FaultProbed})) // the last event has no step
	})
}

func checkFault(ctx context.Context, r runner.Registry, t task, emit func(string, error)) error {
	if service, err := r.System(t.Campaign.System); err == nil && t.Campaign.System != "" {
		r.Faults = r.FaultsFor(service)
	}
	f, err := fault.Parse(r.Faults, t.Fault)
	if err != nil {
		return err
	}
	kind := r.Faults[slices.IndexFunc(r.Faults, func(k fault.Kind) bool { return k.Spec.Name == f.Spec.Name })]
	emit("spec", checkSpec(kind))
	emit("text", checkText(kind, f))

	b, err := newBench(r, t.Campaign, f)
	if err != nil {
		return err
	}
	if !b.place.IsDisposable() {
		return errors.New("an existing service belongs to its owner: use chaosctl check-system")
	}
	alone, err := schedule.Parse(r.Faults, t.Fault)
	if err != nil {
		return err
	}
	service := system.Kind{Capabilities: f.Spec.Needs.System} // idle nodes take every fault
	if b.service != nil {
		service = *b.service
	}
	if err := errors.Join(runner.CheckSuitable(alone, service, b.place), f.CheckNodes(b.settings.Nodes), f.Preflight(ctx, b.place.Host)); err != nil {
		return err
	}
	if b.lab, err = b.place.Open(ctx, b.settings.Nodes); err != nil {
		return err
	}
	b.checkBehaviour(ctx, emit)
	return b.lab.Close()
}
