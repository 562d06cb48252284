// Package fakelab is a lab and a replicated store without processes and sockets. It uses only timers and channels, so that under
// testing/synctest a whole cycle takes milliseconds, whatever its timeouts and the load of the machine.
package fakelab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/joined"
)

// Lab implements lab.Lab and lab.Remote.
type Lab struct {
	// OnStart runs before a started node is ready. It may wait, and an error ends the node.
	OnStart func(ctx context.Context, n *Node) error
	// OnSample returns the resource usage of a running node.
	OnSample func() cluster.Sample

	lost    chan struct{}
	packets atomic.Uint64

	mu          sync.Mutex // guards the fields below, and the state of nodes and processes
	nodes       []*Node    // of the newest cluster
	impairments map[*impairment]bool
	isolated    map[int]bool
	starts      int
	err         error
}

// New returns a lab without a cluster. Under synctest, call it within the bubble.
func New() *Lab {
	return &Lab{lost: make(chan struct{}), impairments: map[*impairment]bool{}, isolated: map[int]bool{}}
}

// Kind returns the lab for a registry.
func (l *Lab) Kind() lab.Kind {
	return lab.Kind{
		Name: "fake", Capabilities: []lab.Capability{lab.Signals, lab.Links, lab.LocalFiles, lab.Programs}, Host: host{},
		Open: func(context.Context, int) (lab.Lab, error) { return l, nil },
	}
}

type host struct{}

func (host) Program(name string) (string, error) { return name, nil }
func (host) Architecture() string                { return runtime.GOARCH }
func (host) OpenDevice(string) error             { return errors.ErrUnsupported }

// Node returns a node of the newest cluster.
func (l *Lab) Node(index int) *Node {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nodes[index]
}

// Address implements lab.Lab.
func (*Lab) Address(node int) string { return fmt.Sprintf("node%d.invalid", node) }

// NewCluster implements lab.Lab.
func (l *Lab) NewCluster(_ cluster.Server, configs []cluster.NodeConfig, logDir string) (lab.Cluster, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nodes = nil
	for _, config := range configs {
		if err := os.MkdirAll(config.Dir, 0o700); err != nil {
			return nil, err
		}
		l.nodes = append(l.nodes, &Node{lab: l, config: config, rows: map[string]row{}})
	}
	return nodeSet{l.nodes, logDir}, nil
}

// Close implements lab.Lab. It returns an error if a node still runs, or if the network is not healed.
func (l *Lab) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, n := range l.nodes {
		if n.isRunning() {
			return fmt.Errorf("node %d still runs", i)
		}
	}
	if len(l.impairments)+len(l.isolated) > 0 {
		return fmt.Errorf("%d impairments and %d isolated nodes are left", len(l.impairments), len(l.isolated))
	}
	return nil
}

// LoseHost makes the lab report that it can no longer be used.
func (l *Lab) LoseHost(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = err
	close(l.lost)
}

// Lost implements lab.Remote.
func (l *Lab) Lost() <-chan struct{} { return l.lost }

// Err implements lab.Remote.
func (l *Lab) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// nodeSet implements lab.Cluster.
type nodeSet struct {
	nodes  []*Node
	logDir string
}

func (s nodeSet) Nodes() (nodes []lab.Node) {
	for _, n := range s.nodes {
		nodes = append(nodes, n)
	}
	return nodes
}

func (s nodeSet) Start(ctx context.Context) error {
	if err := joined.Each(s.nodes, func(_ int, n *Node) error { return n.Start(ctx) }); err != nil {
		return errors.Join(err, s.Close(ctx))
	}
	return nil
}

func (s nodeSet) Close(ctx context.Context) (err error) {
	for i, n := range s.nodes {
		if err = errors.Join(err, n.Kill(ctx)); s.logDir != "" {
			err = errors.Join(err, os.WriteFile(filepath.Join(s.logDir, fmt.Sprintf("node%d.log", i)), []byte(n.output()), 0o600))
		}
	}
	return err
}
