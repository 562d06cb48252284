package attachlab

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"chaosctl/cluster/hosts/agent"
)

// machines holds the agents of a lab. It grows when a pod moves to another machine, and is safe for concurrent use.
type machines struct {
	lost     chan struct{}
	watchers sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	agents   []*agent.Agent
	starting map[string]func() (*agent.Agent, error)
	failure  error
}

func newMachines() *machines {
	return &machines{lost: make(chan struct{}), starting: map[string]func() (*agent.Agent, error){}}
}

func (m *machines) add(a *agent.Agent) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Contains(m.agents, a) {
		m.agents = append(m.agents, a)
		m.watchers.Go(func() {
			<-a.Done()
			m.fail(a.Err())
		})
	}
}

// start returns the agent of a machine. Only the first call starts one. If that fails, the lab is lost.
func (m *machines) start(ctx context.Context, name string, start func() (*agent.Agent, error)) (*agent.Agent, error) {
	m.mu.Lock()
	if m.starting[name] == nil {
		m.starting[name] = sync.OnceValues(start)
	}
	start = m.starting[name]
	m.mu.Unlock()
	a, err := start()
	switch {
	case err == nil:
		m.add(a)
	case ctx.Err() == nil:
		m.fail(err)
	default:
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.starting, name)
	}
	return a, err
}

// fail ends the use of the lab, unless the error is nil. The cycle then says nothing about the service.
func (m *machines) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil && m.failure == nil {
		m.failure = err
		close(m.lost)
	}
}

// hosts returns each agent once.
func (m *machines) hosts() []*agent.Agent {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.agents)
}

// Lost implements lab.Remote.
func (m *machines) Lost() <-chan struct{} { return m.lost }

// Err implements lab.Remote.
func (m *machines) Err() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := m.failure
	for _, a := range m.agents {
		err = cmp.Or(err, a.Err())
	}
	return err
}
