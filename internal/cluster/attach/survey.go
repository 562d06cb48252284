package attach

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// Survey lists everything that a run may touch.
type Survey struct {
	Service string       `json:"service"`
	Faults  []string     `json:"faults"`
	Prefix  string       `json:"key_prefix,omitempty"` // empty if no key is written
	Nodes   []NodeSurvey `json:"nodes"`
}

// NodeSurvey is the part of a Survey about one node.
type NodeSurvey struct {
	Node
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

// Inspector is the lab of a Service. Its methods are for a cluster whose Start has returned.
type Inspector interface {
	// Processes returns those of a node, or why it has none.
	Processes(ctx context.Context, node int) ([]Process, error)
	// CheckSignals returns a *fault.UnsupportedError if a node cannot be signaled, stopped or started.
	CheckSignals(ctx context.Context, node int) error
	// Rules returns those that faults of the network add on each host, at the index of its first node, or a *fault.UnsupportedError.
	Rules(ctx context.Context) ([][]string, error)
}

// Stepper is a fault.Injector that runs commands or sends requests.
type Stepper interface {
	Steps(n cluster.NodeConfig) []string
}

// surveyPatience lets a survey ignore a single probe that fails.
const surveyPatience = 2 * time.Second

// Inspect surveys a service for some faults, and changes nothing. With an *UnhealthyError, the survey is complete.
func Inspect(ctx context.Context, place lab.Kind, server Server, faults []fault.Fault) (nodes []NodeSurvey, err error) {
	s, err := Open(ctx, place, server, 0)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close(ctx)) }()
	finding, cancel := context.WithTimeout(ctx, surveyPatience)
	defer cancel()
	_ = s.Cluster.Start(finding) // Processes says which nodes do not run
	var problems []error
	probing, cancel := context.WithTimeout(ctx, surveyPatience)
	defer cancel()
	_ = cluster.Await(probing, server.Attached().HealthInterval, func(context.Context) error {
		problems = Probe(ctx, server, s.Cluster.Nodes())
		return errors.Join(problems...)
	})
	var first error
	for i, described := range server.Attached().Nodes {
		n := NodeSurvey{Node: described, Rules: []string{}, Steps: []string{}}
		if n.Processes, err = s.Lab.(Inspector).Processes(ctx, i); err != nil {
			problems[i] = nodeError(s.Configs[i], err)
		}
		if problems[i] != nil {
			if n.Problem = errors.Unwrap(problems[i]).Error(); first == nil {
				first = &UnhealthyError{Err: problems[i]}
			}
		}
		nodes = append(nodes, n)
	}
	for _, f := range faults {
		if err := s.addFault(ctx, nodes, f); err != nil {
			if unsupported, ok := errors.AsType[*fault.UnsupportedError](err); ok {
				unsupported.Fault = f.Spec.Name
			}
			return nil, err
		}
	}
	return nodes, first
}

// addFault adds what a fault may touch, unless the survey has it.
func (s *Session) addFault(ctx context.Context, nodes []NodeSurvey, f fault.Fault) error {
	inspector := s.Lab.(Inspector)
	for i := range nodes {
		n := &nodes[i]
		if stepper, ok := f.Injector.(Stepper); ok {
			n.Steps = append(n.Steps, slices.DeleteFunc(stepper.Steps(s.Configs[i]), func(step string) bool { return slices.Contains(n.Steps, step) })...)
		}
		if !n.Signaled && slices.Contains(f.Spec.Needs.Lab, lab.Signals) {
			if n.Signaled = true; len(n.Processes) == 0 {
				continue
			}
			if err := inspector.CheckSignals(ctx, i); err != nil {
				return err
			}
		}
	}
	if len(nodes[0].Rules) > 0 || !slices.Contains(f.Spec.Needs.Lab, lab.Links) {
		return nil
	}
	rules, err := inspector.Rules(ctx)
	for i := range rules {
		nodes[i].Rules = rules[i]
	}
	return err
}

// Session is a service with its lab and its clients, outside a campaign.
type Session struct {
	Lab     lab.Lab
	Cluster lab.Cluster // not started
	Configs []cluster.NodeConfig

	closers []func(context.Context) error
}

// Open opens the lab of a service and connects its clients. The quorum is that of cluster.NodeConfig.
func Open(ctx context.Context, place lab.Kind, server Server, quorum int) (_ *Session, err error) {
	s := &Session{}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close(ctx))
		}
	}()
	if s.Lab, err = place.Open(ctx, place.Attached); err != nil {
		return nil, err
	}
	s.closers = append(s.closers, func(context.Context) error { return s.Lab.Close() })
	addresses := make([]string, place.Attached)
	for i := range addresses {
		addresses[i] = s.Lab.Address(i)
		s.Configs = append(s.Configs, cluster.NodeConfig{Index: i, Addresses: addresses, Quorum: quorum})
	}
	if connector, ok := server.(cluster.Connector); ok {
		dir, err := os.MkdirTemp("", "chaosctl-client")
		if err != nil {
			return nil, err
		}
		s.closers = append(s.closers, func(context.Context) error { return os.RemoveAll(dir) })
		disconnect, err := connector.Connect(ctx, s.Configs, dir)
		if err != nil {
			return nil, err
		}
		s.closers = append(s.closers, func(context.Context) error { return disconnect() })
	}
	if s.Cluster, err = s.Lab.NewCluster(server, s.Configs, ""); err != nil {
		return nil, err
	}
	s.closers = append(s.closers, s.Cluster.Close)
	return s, nil
}

// Close ignores the end of ctx.
func (s *Session) Close(ctx context.Context) (err error) {
	for _, closer := range slices.Backward(s.closers) {
		err = errors.Join(err, closer(context.WithoutCancel(ctx)))
	}
	return err
}
