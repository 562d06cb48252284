package attach

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/metrics/history"
)

// Survey lists everything that a run may touch.
type Survey struct {
	Service string       `json:"service"`
	Faults  []string     `json:"faults"`
	Prefix  string       `json:"key_prefix,omitempty"` // empty if no key is written
	Nodes   []NodeSurvey `json:"nodes"`

	permissions []permission // that the run needs; callers hide the secrets in Nodes
}

// NodeSurvey is the part of a Survey about one node.
type NodeSurvey struct {
	Node
	Machine   string    `json:"machine,omitempty"` // of a pod
	Problem   string    `json:"problem,omitempty"` // why it is unhealthy
	Processes []Process `json:"processes"`
	Signaled  bool      `json:"signaled"` // faults may signal, stop and start it
	Rules     []string  `json:"rules"`    // of the firewall of its host, during faults of the network
	Steps     []string  `json:"steps"`    // commands and requests of described faults
}

// Process is a process of a node.
type Process struct {
	PID     int    `json:"pid"`
	Program string `json:"program"` // without its arguments, which may have secrets
}

// Inspector is the lab of a Service. Call OnlySurvey first, and the others once Cluster.Start has returned.
type Inspector interface {
	// OnlySurvey keeps later clusters from claiming their nodes. A survey must not lock out the run that has them.
	OnlySurvey()
	// HealAbandoned heals what earlier runs have left on the hosts.
	HealAbandoned(ctx context.Context) error
	// Machine returns the name of the host of a node.
	Machine(node int) string
	// Processes returns those of a node, or why it has none.
	Processes(ctx context.Context, node int) ([]Process, error)
	// CheckSignals returns a *fault.UnsupportedError if a node cannot be signaled, stopped or started.
	CheckSignals(ctx context.Context, node int) error
	// Rules returns those that faults of the network add on each host, at the index of its first node, or a *fault.UnsupportedError.
	// A rehearsal adds and removes a rule without an effect.
	Rules(ctx context.Context, rehearse bool) ([][]string, error)
}

// Stepper is a fault.Injector that runs commands or sends requests.
type Stepper interface {
	Steps(n cluster.NodeConfig) []string
}

// surveyPatience lets a survey ignore a single probe that fails.
const surveyPatience = 2 * time.Second

// Inspect surveys a service for some faults. With consent, it heals what earlier runs have left, and rehearses the undo of the faults.
// Otherwise it changes nothing. With an *UnhealthyError, the survey is complete.
func (s *Survey) Inspect(ctx context.Context, place lab.Kind, server Server, faults []fault.Fault, consent Consent) (err error) {
	session, err := connect(ctx, place, server, 0, "")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, session.Close(ctx)) }()
	nodes := each.Map(session.Configs, func(c cluster.NodeConfig) NodeSurvey {
		return NodeSurvey{Node: Node{Name: history.NodeName(c.Index), Address: c.Address(), Lab: place.Name}, Processes: []Process{}, Rules: []string{}, Steps: []string{}}
	})
	problems := make([]error, len(nodes))
	inspector, canInspect := session.Lab.(Inspector)
	if canInspect {
		for i, described := range server.Attached().Nodes {
			nodes[i].Node = described
		}
	}
	s.permissions = permissionsFor(each.Map(nodes, func(n NodeSurvey) Node { return n.Node }), faults)
	hasConsent := consent == Given || consent == AsStored && s.IsConfirmed()
	if canInspect && hasConsent {
		if err := inspector.HealAbandoned(ctx); err != nil {
			return &lab.UnavailableError{Err: err}
		}
	}
	if canInspect { // the cluster of another lab would start stopped nodes at its end
		inspector.OnlySurvey()
		if err := session.addCluster(server); err != nil {
			return err
		}
		finding, cancel := context.WithTimeout(ctx, surveyPatience)
		defer cancel()
		_ = session.Cluster.Start(finding) // Processes says which nodes do not run
		for i := range nodes {
			if nodes[i].Pod != nil {
				nodes[i].Machine = inspector.Machine(i)
			}
			nodes[i].Processes, problems[i] = inspector.Processes(ctx, i)
		}
	}
	probing, cancel := context.WithTimeout(ctx, surveyPatience)
	defer cancel()
	unhealthy := joined.First(problems, func(i int, problem error) error {
		if problem == nil {
			problem = cluster.Await(probing, server.Attached().HealthInterval, func(context.Context) error { return checkHealth(ctx, server, session.Configs[i]) })
		}
		if problem == nil {
			return nil
		}
		nodes[i].Problem = problem.Error()
		return &UnhealthyError{Err: nodeError(server, session.Configs[i], problem)}
	})
	for _, f := range faults {
		if err := session.addFault(ctx, nodes, f, hasConsent); err != nil {
			if unsupported, ok := errors.AsType[*fault.UnsupportedError](err); ok {
				unsupported.Fault = f.Spec.Name
			}
			return err
		}
	}
	s.Nodes = nodes
	return unhealthy
}

// addFault adds what a fault may touch, unless the survey has it.
func (s *Session) addFault(ctx context.Context, nodes []NodeSurvey, f fault.Fault, rehearse bool) error {
	inspector, canInspect := s.Lab.(Inspector)
	for i := range nodes {
		n := &nodes[i]
		if stepper, ok := f.Injector.(Stepper); ok {
			n.Steps = append(n.Steps, slices.DeleteFunc(stepper.Steps(s.Configs[i]), func(step string) bool { return slices.Contains(n.Steps, step) })...)
		}
		if !n.Signaled && slices.Contains(f.Spec.Needs.Lab, lab.Signals) {
			if n.Signaled = true; len(n.Processes) == 0 || !canInspect {
				continue
			}
			if err := inspector.CheckSignals(ctx, i); err != nil {
				return err
			}
		}
	}
	if !canInspect || len(nodes[0].Rules) > 0 || !slices.Contains(f.Spec.Needs.Lab, lab.Links) {
		return nil
	}
	rules, err := inspector.Rules(ctx, rehearse)
	for i := range rules {
		nodes[i].Rules = rules[i]
	}
	return err
}
