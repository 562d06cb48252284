package fakelab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// Store is a cluster.RowReader and a cluster.Inspector on the nodes of a lab. A change is acknowledged once a quorum has it, the
// last change wins, and nodes that reach each other catch up whenever one is read. With only Lab set, it has no defect.
type Store struct {
	Lab     *Lab
	Latency time.Duration // of a request, at least; 0 for 4 ms

	HasLeader         bool // only the first node that reaches a quorum accepts changes
	AcksWithoutQuorum bool
	NeverCatchesUp    bool

	// OnWrite sees each write that reaches a node. It may wait. If it returns a result, the node stores nothing.
	OnWrite func(ctx context.Context, n *Node, w cluster.Write) *cluster.WriteResult
	// OnList replaces the result of ReadAll. It may wait.
	OnList func(ctx context.Context, n *Node, rows []cluster.Row) ([]cluster.Row, error)

	timeout  time.Duration
	requests atomic.Int64
	version  int // guarded by the lock of the lab
}

type row struct {
	cluster.Row
	namespace string
	version   int
	isDeleted bool
}

// Kind returns the store for a registry. Every adapter is the store itself.
func (s *Store) Kind() system.Kind {
	return system.Kind{
		Name: "fake", Log: system.CommonLogPatterns(), Capabilities: []system.Capability{system.RejoinsAfterDataLoss},
		Defaults: system.Defaults{Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true}},
		Open: func(o system.Options) cluster.Server {
			s.timeout = o.Timeout
			return s
		},
	}
}

// Command implements cluster.Server. The lab does not run it.
func (*Store) Command(cluster.NodeConfig) *exec.Cmd { return &exec.Cmd{} }

// Ready implements cluster.Server.
func (s *Store) Ready(ctx context.Context, n cluster.NodeConfig) error {
	return cluster.Await(ctx, 10*time.Millisecond, func(ctx context.Context) error { return s.read(ctx, n, func(*Node) {}) })
}

// Leader implements cluster.Server.
func (s *Store) Leader(context.Context, []cluster.NodeConfig) (int, error) {
	if !s.HasLeader {
		return cluster.AnyNode, nil
	}
	s.Lab.mu.Lock()
	defer s.Lab.mu.Unlock()
	if leader := s.leader(); leader >= 0 {
		return leader, nil
	}
	return 0, errors.New("no node reaches a quorum")
}

// leader needs the lock.
func (s *Store) leader() int {
	return slices.IndexFunc(s.Lab.nodes, func(n *Node) bool { return slices.Contains(n.replicas(), n) && len(n.replicas()) >= n.config.Quorum })
}

// replicas returns the nodes that can exchange messages with this one, including itself. It needs the lock.
func (n *Node) replicas() []*Node {
	return slices.DeleteFunc(slices.Clone(n.lab.nodes), func(peer *Node) bool {
		a, b := n.config.Index, peer.config.Index
		return !peer.isRunning() || peer.process.continued != nil || !n.lab.reaches(a, b) || !n.lab.reaches(b, a)
	})
}

// LoseRows empties the node.
func (n *Node) LoseRows() {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	clear(n.rows)
}

// delay is the time for one direction of a request. It varies, so that clients do not move in step.
func (s *Store) delay() time.Duration {
	half := cmp.Or(s.Latency, 4*time.Millisecond) / 2
	return half + half*time.Duration(s.requests.Add(1)*37%101)/101
}

// connect takes time even if it fails, because the clock of synctest stands still while a client spins.
func (s *Store) connect(node int) (*process, error) {
	<-time.After(100 * time.Microsecond)
	s.Lab.mu.Lock()
	defer s.Lab.mu.Unlock()
	if n := s.Lab.nodes[node]; n.isRunning() && n.process.isReady {
		return n.process, nil
	}
	return nil, syscall.ECONNREFUSED
}

func rowID(namespace, key string) string { return namespace + "/" + key }

// Write implements cluster.System.
func (s *Store) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	return s.send(ctx, n, w.Sent, func(ctx context.Context, p *process) cluster.WriteResult {
		if s.OnWrite != nil {
			if result := s.OnWrite(ctx, p.node, w); result != nil {
				return *result
			}
		}
		return s.replicate(ctx, p, row{Row: cluster.Row{Key: w.Key, ID: rowID(w.Namespace, w.Key), Value: w.Value}, namespace: w.Namespace})
	})
}

// Delete implements cluster.System.
func (s *Store) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	return s.send(ctx, n, d.Sent, func(ctx context.Context, p *process) cluster.WriteResult {
		return s.replicate(ctx, p, row{Row: cluster.Row{ID: d.ID}, isDeleted: true})
	})
}

func (s *Store) send(ctx context.Context, n cluster.NodeConfig, sent func(), handle func(context.Context, *process) cluster.WriteResult) cluster.WriteResult {
	p, err := s.connect(n.Index)
	if err := cmp.Or(err, context.Cause(ctx)); err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}
	}
	if sent != nil {
		sent()
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(s.timeout, time.Minute))
	defer cancel()
	result, delay := handle(ctx, p), s.delay()
	if result.QuorumNotMet {
		delay += n.QuorumTimeout
	}
	if err := p.work(ctx, delay, func() {}); err != nil {
		return cluster.WriteResult{Err: err}
	}
	return result
}

func (s *Store) replicate(ctx context.Context, p *process, r row) (result cluster.WriteResult) {
	err := p.work(ctx, s.delay(), func() {
		config, replicas := p.node.config, p.node.replicas()
		if s.HasLeader && s.leader() != config.Index {
			result = cluster.WriteResult{Outcome: cluster.Refused, NotLeader: true, Code: http.StatusMisdirectedRequest}
			return
		}
		s.version++
		r.version = s.version
		for _, n := range replicas {
			n.rows[r.ID] = r
		}
		result = cluster.WriteResult{Outcome: cluster.Acknowledged, Code: http.StatusOK, ID: r.ID, Acks: config.Quorum}
		if len(replicas) < config.Quorum && !s.AcksWithoutQuorum {
			result = cluster.WriteResult{QuorumNotMet: true, Code: http.StatusServiceUnavailable}
		}
	})
	result.Err = err
	return result
}

// read calls a function with the lock, after the node has caught up.
func (s *Store) read(ctx context.Context, n cluster.NodeConfig, view func(*Node)) error {
	p, err := s.connect(n.Index)
	if err != nil {
		return err
	}
	return p.work(ctx, 2*s.delay(), func() {
		for _, peer := range p.node.replicas() {
			for id, r := range peer.rows {
				if r.version > p.node.rows[id].version && !s.NeverCatchesUp {
					p.node.rows[id] = r
				}
			}
		}
		view(p.node)
	})
}

// Read implements cluster.RowReader.
func (s *Store) Read(ctx context.Context, n cluster.NodeConfig, id string) (_ cluster.Row, found bool, err error) {
	var r row
	err = s.read(ctx, n, func(n *Node) { r, found = n.rows[id] })
	return r.Row, found && !r.isDeleted, err
}

// ReadAll implements cluster.System. The rows are sorted by key.
func (s *Store) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	var rows []cluster.Row
	err := s.read(ctx, n, func(n *Node) {
		for _, r := range n.rows {
			if r.namespace == namespace && !r.isDeleted {
				rows = append(rows, r.Row)
			}
		}
	})
	slices.SortFunc(rows, func(a, b cluster.Row) int { return cmp.Compare(a.Key, b.Key) })
	if err == nil && s.OnList != nil {
		rows, err = s.OnList(ctx, s.Lab.Node(n.Index), rows)
	}
	return cluster.NodeContents{Rows: rows, Pages: 1}, err
}

// Integrity implements cluster.Inspector. It finds no damage.
func (*Store) Integrity(context.Context, cluster.NodeConfig) ([]string, error) { return nil, nil }

// Remove implements cluster.Inspector.
func (s *Store) Remove(_ context.Context, n cluster.NodeConfig, namespace, key string) error {
	s.Lab.mu.Lock()
	defer s.Lab.mu.Unlock()
	rows, id := s.Lab.nodes[n.Index].rows, rowID(namespace, key)
	if _, found := rows[id]; !found {
		return fmt.Errorf("node %d has no row %s", n.Index, id)
	}
	delete(rows, id)
	return nil
}
