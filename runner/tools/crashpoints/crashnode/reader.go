package crashnode

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
)

// rewindableAuditor is a cycle.Auditor that can forget the operations after a crash point.
type rewindableAuditor interface {
	cycle.Auditor
	// Rewind makes the evaluations see the operations as they were at a time. A later call can name a later time.
	Rewind(to time.Time)
}

// crashAuditor has only the invariants that must hold at every crash point. One that holds eventually, such as "no order is half done",
// may need the retries of the clients, or more load.
type crashAuditor struct{ rewindableAuditor }

func (a crashAuditor) Invariants() []history.Invariant {
	return slices.DeleteFunc(a.rewindableAuditor.Invariants(), func(v history.Invariant) bool { return v.Eventually && v.Each == "" })
}

// Suits reports whether crash points can check a family of workloads. That needs a way to read back the acknowledged data after
// a restart: rows, or an invariant with "each".
func Suits(server cluster.Server, family string) bool {
	auditor, canRewind := server.(rewindableAuditor)
	if family != history.Applications || !canRewind {
		return family == history.Rows
	}
	return slices.ContainsFunc(auditor.Invariants(), func(v history.Invariant) bool { return v.Each != "" })
}

// crashReader reads the node of a crash test: its rows, or the operations of an application.
type crashReader struct {
	node    *cycle.SingleNode
	auditor rewindableAuditor    // nil for rows
	reading history.LivenessWait // the attempts to read the node after its last restart
}

// prepare chooses how to read the node, or returns an error if there is no way. Call it before the first operation.
func (r *crashReader) prepare(ctx context.Context) error {
	auditor, canRewind := r.node.Server.(rewindableAuditor)
	if canRewind && r.node.Workload.Family == history.Applications && Suits(r.node.Server, history.Applications) {
		r.auditor = crashAuditor{auditor}
		auditor.Forget()
		r.probe(ctx) // the login of the invariants may create an account, which each point then needs
		return nil
	}
	if r.node.Load().Read == nil || r.node.Load().Finish != nil {
		return fmt.Errorf("the workload %s cannot be read again after each crash: use one on rows, or an invariant with each", r.node.Workload.Name)
	}
	return nil
}

// probe reads the node once, and records nothing. It returns why the node does not answer, or "".
func (r *crashReader) probe(ctx context.Context) (problem string) {
	if r.auditor == nil {
		return firstError(r.node.Read(ctx, history.DuringLoad))
	}
	for _, v := range r.auditor.Invariants() {
		problem = cmp.Or(problem, r.auditor.Evaluate(ctx, r.node.Node().Config(), v.Name).Error)
	}
	return problem
}

func firstError(readings []history.Observation) (problem string) {
	for _, o := range readings {
		problem = cmp.Or(problem, o.Error)
	}
	return problem
}

// read reads the restarted node as soon as it answers. It returns why it does not, or "".
func (r *crashReader) read(ctx context.Context, crashedAt time.Time) (problem string) {
	r.reading = history.LivenessWait{Operation: "read_all", From: r.node.Elapsed()}
	if r.auditor == nil {
		problem = r.readRows(ctx)
	} else {
		problem = r.readBack(ctx, crashedAt)
	}
	r.reading.Until = r.node.Elapsed()
	r.reading.Error = problem
	return problem
}

func (r *crashReader) readRows(ctx context.Context) (problem string) {
	limit := r.node.Settings.RestartLimit()
	limited, cancel := context.WithTimeout(ctx, limit+limit/10) // an outage must outlast the allowance of the checkers
	defer cancel()
	var readings []history.Observation
	wait.Poll(limited, func(int) bool {
		r.reading.Attempts = append(r.reading.Attempts, r.node.Elapsed())
		readings = r.node.Read(ctx, history.AtFinal)
		return firstError(readings) == "" || !r.node.IsRunning()
	})
	h := r.node.History()
	h.Observations = append(h.Observations, readings...)
	return firstError(readings)
}

func (r *crashReader) readBack(ctx context.Context, crashedAt time.Time) (problem string) {
	h := r.node.History()
	r.auditor.Rewind(crashedAt)
	h.Invariants = r.auditor.Invariants()
	h.Expectations.SettleLimit = r.node.Settings.RecoveryLimit() // the time of the invariants, in a history without MaxRecovery
	_ = r.node.Audit(ctx, r.auditor)                             // the checkers judge an exit
	for _, v := range h.Invariants {
		if n := len(v.Evaluations); n > 0 && v.Evaluations[n-1].Error != "" {
			r.reading.Operation = v.Name
			return v.Evaluations[n-1].Error
		}
	}
	return ""
}
