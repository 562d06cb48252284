package proxy

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/faults/fault"
)

// direction is the way of a chunk through a connection.
type direction int

const (
	toServer direction = iota
	toClient
)

// An effect is the behaviour of a stage. Embed passive for the methods that have nothing to do.
type effect interface {
	// aimsAt reports whether a request, or its response, must begin a chunk. It changes nothing, and runs with the lock of the proxy.
	aimsAt(m mark, d direction) bool
	// onRequest and onResponse return when the chunk may go on, and soon after the stage is removed. An error resets the connection.
	onRequest(c *conn, next chunk) error
	onResponse(c *conn, next chunk) error
	// onClientEnd runs with the lock of the proxy, when a client closes its connection some time after its last data.
	onClientEnd(c *conn, lastSent time.Time)
}

type passive struct{}

func (passive) aimsAt(mark, direction) bool   { return false }
func (passive) onRequest(*conn, chunk) error  { return nil }
func (passive) onResponse(*conn, chunk) error { return nil }
func (passive) onClientEnd(*conn, time.Time)  {}

// stage is the place of a Fault or an ActiveRule in the chain that all data passes.
//
// Suppose that a client sends "GET a, SET b, GET c" at once, and a rule aims at SET b. The connection cuts that into three chunks, and each
// passes all stages before the next begins. So an effect sees its request at the head of a chunk, and needs no offsets. An effect that must
// see more, such as the rest of a body, takes further chunks and puts them back. They then pass all stages like any others.
type stage struct {
	effect  effect
	proxy   *Proxy
	links   map[Link]bool
	ports   fault.PortSet
	isRule  bool
	removed chan struct{}
	tasks   sync.WaitGroup // the calls of the effect, added with the lock of the proxy, and the goroutines that it starts
}

// addStage needs mu.
func (p *Proxy) addStage(links map[Link]bool, ports fault.PortSet, e effect) *stage {
	_, isRule := e.(*ActiveRule)
	s := &stage{effect: e, proxy: p, links: links, ports: ports, isRule: isRule, removed: make(chan struct{})}
	p.stages = append(p.stages, s)
	return s
}

// chain returns the stages of a connection; mu is held. Rules are next to the client, so that no fault repeats a request that a rule has
// lost, and no rule counts a response that a fault has dropped.
func (p *Proxy) chain(c *conn, d direction) []*stage {
	var rules, faults []*stage
	for _, s := range p.stages {
		switch {
		case !s.covers(c):
		case s.isRule:
			rules = append(rules, s)
		default:
			faults = append(faults, s)
		}
	}
	if d == toServer {
		return append(rules, faults...)
	}
	return append(faults, rules...)
}

// covers needs the lock of the proxy.
func (s *stage) covers(c *conn) bool { return s.links[c.link] && c.leadsTo(s.ports) }

// isActive needs the lock of the proxy.
func (s *stage) isActive() bool { return slices.Contains(s.proxy.stages, s) }

func (s *stage) pass(c *conn, next chunk, d direction) error {
	s.proxy.mu.Lock()
	if !s.isActive() || c.isDetached {
		s.proxy.mu.Unlock()
		return nil
	}
	s.tasks.Add(1)
	s.proxy.mu.Unlock()
	defer s.tasks.Done()
	if d == toServer {
		return s.effect.onRequest(c, next)
	}
	return s.effect.onResponse(c, next)
}

// remove returns once the stage holds nothing. It can be called again.
func (s *stage) remove(ctx context.Context) error {
	p := s.proxy
	p.mu.Lock()
	if i := slices.Index(p.stages, s); i >= 0 {
		p.stages = slices.Delete(p.stages, i, i+1)
		close(s.removed)
	}
	p.mu.Unlock()
	return awaitGroup(ctx, &s.tasks)
}

// wait reports whether an event happens within a time, and before the stage is removed.
func (s *stage) wait(limit time.Duration, event <-chan struct{}) bool {
	select {
	case <-event:
		return true
	case <-time.After(limit):
	case <-s.removed:
	}
	return false
}

// isTarget needs the lock of the proxy.
func isTarget(chain []*stage, m mark, d direction) bool {
	return slices.ContainsFunc(chain, func(s *stage) bool { return s.effect.aimsAt(m, d) })
}

// firstCut returns the position that separates the first target in a chunk from its neighbours; the lock of the proxy is held.
func firstCut(chain []*stage, next chunk, d direction) (position int, ok bool) {
	i := slices.IndexFunc(next.marks, func(m mark) bool { return isTarget(chain, m, d) })
	if i == 0 && next.head() != nil {
		i = 1
	}
	if i < 0 || i == len(next.marks) {
		return 0, false
	}
	return next.marks[i].position, true
}
