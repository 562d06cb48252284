package checksystem

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/unreadable"
	"chaosctl/internal/network/exchange"
	"chaosctl/runner/cycle"
)

// Step is the result of one step of a check.
type Step struct {
	Name    string `json:"name"`
	OK      bool   `json:"ok"`
	Details string `json:"details"`

	// Of a failed step:
	Request  string `json:"request,omitempty"` // the last one of a description that bears on it
	Response string `json:"response,omitempty"`
	Logs     string `json:"logs,omitempty"` // the last lines of the nodes, each after the name of its node
}

// maxShown bounds a request and a response, in characters.
const maxShown = 1000

// step is a part of a check.
type step struct {
	name string
	// run returns what it has seen. Without that, only its failure is reported.
	run     func(context.Context) (string, error)
	applies func() bool // nil if it always does
	isBasic bool        // the later steps need it
}

// failure is the error of a step that has its own evidence.
type failure struct {
	error
	exchange exchange.Exchange
	logs     string
}

// runReadable fails a step after a response that would end a campaign, even if the step tolerates failed requests.
func (s step) runReadable(ctx context.Context) (string, error) {
	var first atomic.Pointer[error]
	details, err := s.run(unreadable.WithHandler(ctx, func(err error) { first.CompareAndSwap(nil, &err) }))
	if reported := first.Load(); reported != nil && !unreadable.Is(err) {
		return "", *reported
	}
	return details, err
}

// requestsOf returns the keys of a description that a diagnosis uses, the most telling first.
func requestsOf(step string, err error) []string {
	switch step {
	case "overwrite":
		return []string{"swap", "write"}
	case "read_all": // without a list, each key is read
		return []string{"read_all", "read", "login"}
	case "start":
		if role := failedRole(err); role != "" { // the probes of the other roles also failed until those were ready
			return []string{"roles." + role, "login"}
		}
		return []string{"node", "roles", "login"}
	}
	return []string{step, "login"}
}

// failedRole returns the role whose node did not start, or "" if the error names none.
func failedRole(err error) string {
	if exited, ok := errors.AsType[*cluster.ExitedError](err); ok {
		return exited.Roles.Of(exited.Node).Name
	}
	if late, ok := errors.AsType[*cluster.NotReadyError](err); ok {
		return late.Roles.Of(late.Node).Name
	}
	return ""
}

// quickStep is how long a step may run without a line of progress. Those for parts that the description lacks end at once.
const quickStep = 200 * time.Millisecond

// runSteps reports whether all steps have passed. After an error, it skips those that would fail for the same reason.
func (c *testCluster) runSteps(ctx context.Context, steps []step, emit func(any) error) (hasPassed bool, _ error) {
	hasPassed = true
	for _, s := range steps {
		if s.applies != nil && !s.applies() {
			continue
		}
		announcement := time.AfterFunc(quickStep, func() { c.Progress("checking " + s.name) })
		watched, exchanges := exchange.Watch(ctx)
		details, err := s.runReadable(watched)
		announcement.Stop()
		if ctx.Err() != nil {
			return false, context.Cause(ctx)
		}
		if stop := fatal(err); stop != nil {
			return false, stop
		}
		if err == nil && details == "" {
			continue
		}
		result := Step{Name: s.name, OK: true, Details: details}
		if err != nil {
			f, hasEvidence := errors.AsType[*failure](err)
			if !hasEvidence {
				f = &failure{err, exchanges.Find(requestsOf(s.name, err)...), c.lastLines(ctx, s.isBasic)}
			}
			result = c.describeFailure(s.name, f)
			hasPassed = false
		}
		if err := emit(result); err != nil {
			return false, err
		}
		if err != nil && s.isBasic {
			break
		}
	}
	return hasPassed, nil
}

// describeFailure redacts before it cuts, which could leave a part of a secret.
func (c *testCluster) describeFailure(name string, f *failure) Step {
	show := func(text string) string {
		return fmt.Sprintf("%.*s", maxShown, strings.TrimSpace(c.redactor.Text(text)))
	}
	return Step{
		Name: name, Details: cycle.WithAdvice(f.Error(), c.server),
		Request: show(f.exchange.Request), Response: show(f.exchange.Response), Logs: f.logs,
	}
}
