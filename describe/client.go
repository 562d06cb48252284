package describe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/client"
)

// lastingClient is a program that sends the requests of all clients through a driver.
type lastingClient struct {
	Command string        `yaml:"command"`
	Timeout time.Duration `yaml:"timeout"` // for a connection, and for an answer
	Routing string        `yaml:"routing"` // who chooses the node of a request
}

// Values of client.routing.
const (
	driverRouting = "driver"
	directRouting = "direct"
)

// completeRouting checks client.routing. A client with only this key describes the operations, and is no program.
func completeRouting(d *Definition, m *mistakes) {
	if _, isGiven := m.positions["client.routing"]; !isGiven || d.Client == nil {
		return
	}
	d.routing = d.Client.Routing
	if d.routing != driverRouting && d.routing != directRouting {
		m.add("client.routing", "%q must be %s or %s", d.routing, driverRouting, directRouting)
	}
	if *d.Client == (lastingClient{Routing: d.routing}) && (d.Write != nil || d.Operations != nil || d.Lock != nil && d.Lock.Acquire != nil || d.Queue != nil && !d.Queue.usesClient()) {
		d.Client = nil
	}
}

// checkClient finds the mistakes in client, except in its template.
func checkClient(d *Definition, m *mistakes) {
	if d.Client == nil {
		return
	}
	if d.Client.Command == "" {
		m.add("client.command", "it is missing: it starts the client, such as python3 client.py")
	}
	if _, isGiven := m.positions["client.timeout"]; isGiven && d.Client.Timeout <= 0 {
		m.add("client.timeout", "%v must be above 0", d.Client.Timeout)
	}
	isGiven := map[string]bool{"write": d.Write != nil, "read": d.Read != nil, "read_all": d.ReadAll != nil, "delete": d.Delete != nil, "swap": d.Swap != nil}
	for name := range isGiven {
		if isGiven[name] {
			m.add(name, "the client sends all requests for keys: remove either %s or client", name)
		}
	}
}

// clientAdapter is an adapter for a service with a lasting client. Its requests need Connect.
type clientAdapter struct{ *adapter }

var (
	_ cluster.Connector  = (*clientAdapter)(nil)
	_ cluster.Swapper    = (*clientAdapter)(nil)
	_ cluster.Transactor = (*clientAdapter)(nil)
)

// Connect implements cluster.Connector.
func (a *clientAdapter) Connect(ctx context.Context, nodes []cluster.NodeConfig, dir string) (func() error, error) {
	addresses := a.topology.variables(nodes[0]).Nodes
	v := a.topology.clientVariables(nodes)
	command, err := a.launcher.words(a.driver.Command, v)
	if err == nil {
		err = a.launcher.command(a.driver.Command, v).Err
	}
	if err != nil {
		return nil, fmt.Errorf("client.command: %w", err)
	}
	a.program, err = client.Start(ctx, client.Config{
		Command: command, Dir: a.launcher.folder, Addresses: addresses, WorkDir: dir, Timeout: cmp.Or(a.driver.Timeout, a.timeout),
		Start: a.state.start,
		Node:  func(name string) (int, bool) { return a.named(nodes, name) },
	})
	if err != nil {
		return nil, err
	}
	methods := a.requests.methods()
	if a.log.usesClient() {
		methods = append(methods, client.LogOperations()...)
	}
	for _, method := range methods {
		if !a.program.Offers(method) {
			return nil, errors.Join(fmt.Errorf("the client has no method %q", method), a.program.Close())
		}
	}
	a.readKey = a.Read
	return a.program.Close, nil
}

// Ready implements cluster.System.
func (a *clientAdapter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	a.program.CloseIdle(n.Index)
	if err := a.adapter.Ready(ctx, n); err != nil {
		return err
	}
	if !a.program.Offers("ready") || !a.topology.roles.Of(n.Index).Serves || a.awaitsSetup(n) {
		return nil
	}
	a.report(a.topology.variables(n), "ready of the client")
	// A driver needs much more work for an attempt than a request does.
	return cluster.Await(ctx, setupInterval, func(ctx context.Context) error { return a.program.Ready(ctx, n.Index) })
}

// Leader implements cluster.System.
func (a *clientAdapter) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	if a.requests.leader != nil || !a.program.Offers("leader") {
		return a.adapter.Leader(ctx, nodes)
	}
	return a.findLeader(ctx, nodes, askTimeout, func(ctx context.Context, n cluster.NodeConfig) (string, error) {
		return a.program.Leader(ctx, n.Index)
	})
}

// Write implements cluster.System.
func (a *clientAdapter) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	if !a.program.Offers("list") {
		a.remember(w)
	}
	id := w.Namespace + separator + w.Key
	result := a.ledger.record("write", id, w.Value, func() cluster.WriteResult { return a.program.Put(ctx, n.Index, id, w.Value, w.Sent) })
	result.ID = id
	return result
}

// Delete implements cluster.System.
func (a *clientAdapter) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	return a.ledger.record("delete", d.ID, "", func() cluster.WriteResult { return a.program.Delete(ctx, n.Index, d.ID, d.Sent) })
}

// Swap implements cluster.Swapper.
func (a *clientAdapter) Swap(ctx context.Context, n cluster.NodeConfig, s cluster.Swap) cluster.WriteResult {
	return a.ledger.record("write", s.ID, s.Value, func() cluster.WriteResult { return a.program.Swap(ctx, n.Index, s) })
}

// Read implements cluster.RowReader.
func (a *clientAdapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	value, found, err := a.program.Get(ctx, n.Index, id)
	return cluster.Row{ID: id, Value: value}, found, err
}

// ReadAll implements cluster.System. If the client cannot list keys, it reads each key that was written.
func (a *clientAdapter) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	if !a.program.Offers("list") {
		return a.adapter.ReadAll(ctx, n, namespace)
	}
	values, err := a.program.List(ctx, n.Index, namespace+separator)
	if err != nil {
		return cluster.NodeContents{}, fmt.Errorf("read %s: %w", n.Label(), err)
	}
	contents := cluster.NodeContents{Rows: make([]cluster.Row, 0, len(values)), Pages: 1}
	for id, value := range values {
		contents.Rows = append(contents.Rows, cluster.Row{ID: id, Key: strings.TrimPrefix(id, namespace+separator), Value: value})
	}
	return contents, nil
}

// Transact implements cluster.Transactor.
func (a *clientAdapter) Transact(ctx context.Context, n cluster.NodeConfig, t cluster.Transaction) cluster.TransactionResult {
	return a.program.Transact(ctx, n.Index, t.Namespace+separator, t)
}
