// Package doctor finds out which faults this host can inject, by injecting each into idle processes.
package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/sandbox"
	"chaosctl/faults/fault"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

// FaultSupport says whether this host can inject a fault.
type FaultSupport struct {
	Fault     string `json:"fault"`
	Supported bool   `json:"supported"`
	Detail    string `json:"detail"` // the evidence, or the reason why not
	Remedy    string `json:"remedy"` // what helps; may be empty
}

// probeProgram is the name of the child process that injects one fault.
const probeProgram = "probe"

// Task is the input of probeProgram.
type Task struct {
	Fault    string          `json:"fault"`
	Campaign runner.Campaign `json:"campaign"` // names the lab, and what extends the registry
}

// UnmarshalJSON also accepts the text of a fault alone.
func (t *Task) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, &t.Fault) == nil {
		return nil
	}
	type fields Task
	return json.Unmarshal(text, (*fields)(t))
}

// Options say how Run works.
type Options struct {
	Executable string
	Timeout    time.Duration // for each fault; DefaultTimeout if zero
	// Begin is called before each fault is tried, with its number from 1. It may be nil.
	Begin func(number int, fault string)
}

// DefaultTimeout ends the probe of a fault that hangs.
const DefaultTimeout = time.Minute

// Run probes every fault of a registry, which the campaign has extended. If ctx ends, it returns the results that are complete.
func Run(ctx context.Context, r runner.Registry, c runner.Campaign, o Options) []FaultSupport {
	e := examination{executable: o.Executable, timeout: cmp.Or(o.Timeout, DefaultTimeout), campaign: c}
	e.place, e.unavailable = r.Lab(c.Lab)
	if e.unavailable == nil && e.place.Check != nil {
		e.unavailable = e.place.Check(ctx)
	}
	e.labRemedy = "use another lab"
	if e.place.SharesHost {
		if err := sandbox.Available(ctx); err != nil {
			_, remedy := explain(err)
			e.labRemedy = "it needs a sandbox: " + remedy
		}
	}
	var all []FaultSupport
	for i, kind := range r.Faults {
		if o.Begin != nil {
			o.Begin(i+1, kind.Spec.Name)
		}
		support := e.examine(ctx, kind)
		if ctx.Err() != nil {
			break
		}
		all = append(all, support)
	}
	return all
}

// examination tries faults in one lab.
type examination struct {
	executable  string
	timeout     time.Duration
	campaign    runner.Campaign
	place       lab.Kind
	unavailable error  // why the lab cannot be used
	labRemedy   string // for a capability that the lab lacks
}

func (e examination) examine(ctx context.Context, kind fault.Kind) FaultSupport {
	ctx, cancel := context.WithTimeout(ctx, e.timeout)
	defer cancel()
	detail, err := e.try(ctx, kind)
	support := FaultSupport{Fault: kind.Spec.Name, Supported: err == nil, Detail: detail}
	switch {
	case err == nil:
	case ctx.Err() != nil:
		support.Detail = fmt.Sprintf("no result within %v", e.timeout)
		support.Remedy = "on a slow or busy host, raise --timeout"
	default:
		support.Detail, support.Remedy = explain(err)
	}
	return support
}

// try begins with the checks of a campaign, so that both refuse a fault for the same reason.
func (e examination) try(ctx context.Context, kind fault.Kind) (detail string, err error) {
	if err := cmp.Or(e.preflight(ctx, kind), e.unavailable); err != nil {
		return "", err
	}
	needs := kind.Spec.Needs
	if needs.Service {
		return "its programs are installed; it needs the service, so chaosctl check-system or a campaign tries it", nil
	}
	o := child.Options{
		Executable: e.executable, Program: probeProgram, Janitors: strings.Fields(needs.Janitor),
		Sandboxed: e.place.Sandboxed, Marked: e.place.SharesHost,
	}
	return probe(ctx, o, Task{kind.Spec.Name, e.campaign})
}

func (e examination) preflight(ctx context.Context, kind fault.Kind) error {
	place := e.place
	f, err := fault.Parse([]fault.Kind{kind}, kind.Spec.Name)
	if err != nil || place.Host == nil {
		return err
	}
	for _, need := range f.Spec.Needs.Lab {
		if !slices.Contains(place.Capabilities, need) {
			return &fault.UnsupportedError{Fault: f.Name, Reason: fmt.Sprintf("the lab %s cannot %s", place.Name, need), Remedy: e.labRemedy}
		}
	}
	return f.Preflight(ctx, place.Host)
}

func probe(ctx context.Context, o child.Options, t Task) (detail string, err error) {
	running, err := child.Start(ctx, o, t)
	if err != nil {
		return "", err
	}
	result := errors.New("the probe ended without a result")
	err = running.Events(func(e event.Event) {
		if e.Error != "" {
			result = errors.New(e.Error)
		} else if e.FaultWindow != nil {
			detail, result = evidence(*e.FaultWindow)
		}
	})
	return detail, cmp.Or(err, result)
}

func explain(err error) (reason, remedy string) {
	var unsupported *fault.UnsupportedError
	var unavailable *sandbox.UnavailableError
	switch {
	case errors.As(err, &unsupported):
		return unsupported.Reason, unsupported.Remedy
	case errors.As(err, &unavailable):
		return unavailable.Reason, unavailable.Remedy
	}
	return err.Error(), "run a campaign with --verbose for details"
}

// probeNodes is the size of the cluster of idle processes.
const probeNodes = 3

// Programs returns the child processes of the doctor. The function returns the registry of a campaign.
func Programs(extend func(runner.Campaign) (runner.Registry, error)) []cluster.Program {
	idle := cluster.Program{Name: idleProgram, Main: func(ctx context.Context, args []string, _ io.Reader, _ io.Writer) error {
		if len(args) == 0 {
			return errors.New("give the node's own address and those of its peers")
		}
		return ServeIdle(ctx, args[0], args[1:])
	}}
	return []cluster.Program{idle, child.Task(probeProgram, func(ctx context.Context, t Task, parent *child.Parent) error {
		r, err := extend(t.Campaign)
		if err != nil {
			return err
		}
		return Probe(ctx, r, t, parent)
	})}
}

// Probe runs in the child process. It injects a fault into idle processes, heals it, and emits one event.
func Probe(ctx context.Context, r runner.Registry, t Task, parent *child.Parent) error {
	f, err := fault.Parse(r.Faults, t.Fault)
	if err != nil {
		return err
	}
	place, err := r.Lab(t.Campaign.Lab)
	if err != nil {
		return err
	}
	size, dir := max(probeNodes, place.Machines), probeDir
	if !place.HasPrivateMounts() {
		if dir, err = os.MkdirTemp("", "chaosctl-probe"); err != nil {
			return err
		}
		defer os.RemoveAll(dir)
	}
	opened, err := place.Open(ctx, size)
	if err != nil {
		return err
	}
	result := event.Event{Type: event.FaultProbed, Fault: f.Name}
	if window, err := injectIntoIdle(ctx, f, opened, size, dir); err != nil {
		result.Error = err.Error()
	} else {
		result.FaultWindow = &window
	}
	return errors.Join(parent.Emit(result), opened.Close())
}
