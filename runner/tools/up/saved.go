package up

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"strings"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/network/keyring"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

// Saved is a running cluster for programs of the host, which can return to the data of its start.
type Saved struct {
	API       api.Client
	Env       []string // the variables that a command of up would get, without that of the API
	Addresses []string // of the main port of each node; empty for a node without one
	Routes    Routes
	Servers   []sqlstate.Server
	KeyPlaces map[int][]string // as in keyring.Keyring.Places, for the nodes whose TLS may be ended
}

// WithSaved starts the cluster, prepared for no fault, and ends it after a function has returned. The options need only Executable and
// Progress. The end of ctx ends the start, but a running cluster waits for the function.
func (p *Plan) WithSaved(ctx context.Context, o Options, use func(Saved) error) error {
	reader, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer reader.Close()
	done := make(chan struct{})
	o.Serves = true
	o.saves = true
	o.Done = done
	o.Streams = [3]*os.File{writer, writer, writer} // it uses only stdout
	o.Ready = func(api.Cluster) {}
	o.Warn = func(string) {} // the function meets a node that has crashed
	o.Refused = func(string) {}
	running, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	keepRunning := context.AfterFunc(ctx, kill)
	ended := make(chan error, 1)
	go func() {
		defer writer.Close()
		_, err := p.Run(running, o)
		ended <- err
	}()
	var saved Saved
	if err := json.NewDecoder(reader).Decode(&saved); err != nil || !keepRunning() {
		close(done)
		return errors.Join(<-ended, ctx.Err())
	}
	err = use(saved)
	close(done)
	return errors.Join(err, <-ended)
}

// WithoutFaults prepares the nodes for no fault, so that they run at full speed. Call it before Preflight.
func (p *Plan) WithoutFaults() { p.catalog.RefuseAll("this cluster only holds the data of a command") }

func describeSaved(session *live.Session, nodes api.Cluster, routes Routes, env []string, keys *keyring.Keyring) Saved {
	saved := Saved{Routes: routes, Servers: session.SQLServers()}
	if keys != nil {
		saved.KeyPlaces = keys.Places()
		maps.DeleteFunc(saved.KeyPlaces, func(node int, _ []string) bool { return keys.Mode(len(nodes.Nodes), node) == keyring.Never })
	}
	for _, entry := range env {
		if url, isURL := strings.CutPrefix(entry, api.URLVariable+"="); isURL {
			saved.API = api.Client(url)
		} else {
			saved.Env = append(saved.Env, entry)
		}
	}
	for _, n := range nodes.Nodes {
		saved.Addresses = append(saved.Addresses, n.Address)
	}
	return saved
}
