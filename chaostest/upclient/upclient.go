// Package upclient lets a Go test inject faults into the cluster of "chaosctl up -- go test". It needs no other module, and compiles in
// a moment. Package chaostest has the same types, and can also start the cluster.
package upclient

import (
	"context"
	"os"
	"testing"

	"chaosctl/internal/cli/termtext"
	"chaosctl/metrics/evidence"
	"chaosctl/runner/tools/up/api"
)

// Cluster is a running cluster into which a test injects faults. An error of its methods ends the test.
type Cluster struct {
	tb     testing.TB
	client api.Client
}

// Connect returns the cluster of "chaosctl up -- go test", or in a subtest that of chaostest.Up. The end of the test heals its faults,
// and fails if a node has crashed. Connect needs no TestMain.
func Connect(tb testing.TB) *Cluster {
	tb.Helper()
	c := &Cluster{tb: tb, client: api.Client(os.Getenv(api.URLVariable))}
	if c.client == "" {
		tb.Fatal("chaostest: no cluster runs: use chaostest.Up, or: chaosctl up --system FILE -- go test")
	}
	tb.Cleanup(func() {
		tb.Helper()
		_, err := c.client.Finish(c.context())
		c.must(err)
	})
	return c
}

// context lasts through the cleanup of the test. The API bounds each wait.
func (c *Cluster) context() context.Context { return context.WithoutCancel(c.tb.Context()) }

func (c *Cluster) must(err error) {
	c.tb.Helper()
	if err != nil {
		c.tb.Fatalf("chaostest: %s", termtext.EscapeCI(err.Error()))
	}
}

// Primary returns the host and port of the node that accepts writes now.
func (c *Cluster) Primary() string {
	c.tb.Helper()
	nodes, err := c.client.Cluster(c.context())
	c.must(err)
	if nodes.Primary == nil {
		c.tb.Fatal("chaostest: the cluster has no leader now: Ready waits for one")
	}
	return nodes.Nodes[*nodes.Primary].Address
}

// Addresses returns the host and port of each node of a role. The nodes of a system without roles have the role "server".
func (c *Cluster) Addresses(role string) (addresses []string) {
	c.tb.Helper()
	nodes, err := c.client.Cluster(c.context())
	c.must(err)
	for _, n := range nodes.Nodes {
		if n.Role == role && n.Address != "" {
			addresses = append(addresses, n.Address)
		}
	}
	if addresses == nil {
		c.tb.Fatalf("chaostest: the system has no role %q with a port", role)
	}
	return addresses
}

// Ready waits until the nodes accept requests. A node that has crashed fails the test.
func (c *Cluster) Ready() {
	c.tb.Helper()
	_, err := c.client.Ready(c.context())
	c.must(err)
}

// Reset replaces the cluster with one on empty data, at the same addresses.
func (c *Cluster) Reset() {
	c.tb.Helper()
	_, err := c.client.Reset(c.context())
	c.must(err)
}

// Fault starts a fault in the syntax of --fault. It lasts until Heal, or the end of the test.
func (c *Cluster) Fault(text string) *ActiveFault {
	c.tb.Helper()
	started, err := c.client.Start(c.context(), text, false)
	c.must(err)
	f := &ActiveFault{cluster: c, id: started.ID}
	c.tb.Cleanup(func() {
		c.tb.Helper()
		f.Heal()
	})
	return f
}

// ActiveFault is a fault that a test has started.
type ActiveFault struct {
	cluster        *Cluster
	id             string
	allowsNoEffect bool
	isHealed       bool
	evidence       []Evidence
}

// Evidence shows the effect of one fault.
type Evidence struct {
	Fault      string
	Nodes      []int
	Effective  bool
	Reason     string // why it was not effective
	Limit      string // how it differs from the real event
	DurationMS float64
	Facts      map[string]int64
	Point      string                  // where in its program it hit the node
	Requests   []evidence.RequestHit   // the first ones that it has hit
	Unsynced   []evidence.UnsyncedFile // the files that a power cut has changed
}

// AllowNoEffect lets the test pass although the fault has no effect. It returns its receiver.
func (f *ActiveFault) AllowNoEffect() *ActiveFault {
	f.allowsNoEffect = true
	return f
}

// Heal ends the fault, and waits for the nodes that it has killed. It returns one Evidence for each fault that "and" has joined.
// A fault without an effect fails the test.
func (f *ActiveFault) Heal() []Evidence {
	c := f.cluster
	c.tb.Helper()
	if !f.isHealed {
		f.isHealed = true
		healed, err := c.client.Heal(c.context(), f.id, f.allowsNoEffect)
		c.must(err)
		for _, effect := range healed.Faults {
			f.evidence = append(f.evidence, Evidence(effect))
		}
	}
	return f.evidence
}
