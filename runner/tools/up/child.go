package up

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/portguard"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/injection"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/callers"
	"chaosctl/runner/tools/up/live"
)

const program = "serve-cluster"

// requestTimeout bounds a request of the adapter, such as a step of the setup, and the header of a request to the API.
const requestTimeout = 10 * time.Second

type task struct {
	Campaign runner.Campaign
	Refused  map[string]*fault.UnsupportedError
	Dir      string
	Logs     string
	Loopback []string // of hostPorts
	Command  command
	Runner   testRunner // of the tests of Serves
	Serves   bool       // as Options.Serves
	Saves    bool
}

// report is the step of an event. It has one of its fields.
type report struct {
	Line       string       // of progress
	Cluster    *api.Cluster // is ready
	Status     *int         // of the command
	IsUntested bool         // comes with Status: see live.ErrNeverReached
	Refusals   []string     // a note for each server or file that was refused to the command or to the nodes
	Problem    string       // a crash or a missed power cut that no response has reported
}

// Serve returns the child process of Plan.Run. The function returns the registry of a campaign.
func Serve(extend func(runner.Campaign) (runner.Registry, error)) cluster.Program {
	return child.Task(program, func(ctx context.Context, t task, parent *child.Parent) (err error) {
		h := &host{task: t, parent: parent}
		if err := h.inheritFiles(); err != nil {
			return err
		}
		h.Campaign.Secrets = parent.Secrets
		parent.Redactor.LearnDetected(h.Campaign.Credentials())
		r, err := extend(h.Campaign)
		if err != nil {
			return err
		}
		p, err := NewPlan(r, h.Campaign, nil)
		if err != nil {
			return err
		}
		p.catalog.Refused = t.Refused
		if err := h.run(ctx, p.catalog); err != nil {
			return parent.Emit(event.Event{Type: event.ShardStopped, StopReason: stopReason(err)})
		}
		return nil
	})
}

func stopReason(err error) *event.StopReason {
	if conflict, ok := errors.AsType[*portguard.ConflictError](err); ok {
		return &event.StopReason{Code: event.PortConflict, Message: conflict.Error()}
	}
	if failure, ok := errors.AsType[*api.Error](err); ok && failure.Code == api.NotReady {
		return &event.StopReason{Code: event.NotReady, Message: err.Error()}
	}
	return &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
}

// host is a run in its child process.
type host struct {
	task
	parent     *child.Parent
	streams    [3]*os.File
	control    control
	lab        lab.Lab // with the caller
	apiAddress string  // for the tests
	caller     *caller
	callers    *callers.Registry
	follower   portFollower
	keyring    *keyring.Keyring // may be nil
}

// inheritFiles takes child.Options.Files, and keeps them from the nodes.
func (h *host) inheritFiles() (err error) {
	const firstDescriptor = 3
	inherit := func(position int) *os.File {
		syscall.CloseOnExec(firstDescriptor + position)
		return os.NewFile(uintptr(firstDescriptor+position), "inherited")
	}
	for i := range h.streams {
		h.streams[i] = inherit(i)
	}
	h.control, err = controlOf(inherit(len(h.streams)))
	return err
}

func (h *host) report(r report) {
	_ = h.parent.EmitStep(event.StepFinished, r) // the task returns the error
}

func (h *host) run(ctx context.Context, catalog *live.Catalog) (err error) {
	opened, err := catalog.Place.Open(ctx, h.Campaign.Nodes)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(portguard.With(ctx, opened))
	defer cancel()
	defer func() { err = errors.Join(err, portguard.Check(ctx), opened.Close()) }()
	session, err := h.newSession(ctx, catalog, opened)
	if err != nil {
		return err
	}
	defer func() {
		cancel() // it ends a reset that is under way
		unreported, closeErr := session.Close(ctx)
		h.report(report{Refusals: session.Refusals()})
		if unreported != nil {
			h.report(report{Problem: unreported.Error()})
		}
		err = errors.Join(err, closeErr)
	}()
	nodes, err := session.Reset(ctx)
	if err != nil {
		return err
	}
	if h.Saves {
		if err := session.Save(ctx); err != nil {
			return err
		}
	}
	if h.caller.hasOwnNetwork() {
		go h.follower.watch(ctx)
	}
	if err := h.openLocalhost(ctx, opened, session.Server(), nodes.Nodes); err != nil {
		return err
	}
	listener, err := h.caller.listen(ctx)
	if err != nil {
		return fmt.Errorf("open the port of the API: %w", err)
	}
	token := rand.Text()
	server := &http.Server{Handler: live.Handler(ctx, session, token), ReadHeaderTimeout: requestTimeout, ConnContext: live.WithConn}
	go func() { _ = server.Serve(listener) }() // it ends with this process
	targets := append(session.Addresses(), listener.Addr().String())
	h.apiAddress = listener.Addr().String()
	if h.isServedFromOutside() {
		h.apiAddress = h.Loopback[len(nodes.Nodes)]
	}
	described, err := session.Variables(nodes)
	if err != nil {
		return err
	}
	env := clusterVariables(nodes, fmt.Sprintf("http://%s/%s", h.apiAddress, token), described)
	return h.runCommand(ctx, nodes, targets, env, session)
}

// isServedFromOutside reports whether the tests run on the host, and the nodes in a sandbox.
func (h *host) isServedFromOutside() bool { return h.Serves && h.caller.hasOwnNetwork() }

func (h *host) newSession(ctx context.Context, catalog *live.Catalog, opened lab.Lab) (*live.Session, error) {
	c := h.Campaign
	settings, err := runner.SystemSettings(catalog.Service, c.SetWithSecrets())
	if err != nil {
		return nil, err
	}
	var b injection.Blueprint
	b.Program, b.NextProgram = runner.ProgramsOf(c)
	b.Server = catalog.Service.Open(system.Options{
		Program: c.Binary, Settings: settings, Timeout: cmp.Or(catalog.Service.Defaults.RequestTimeout, requestTimeout),
		Progress: func(line string) { h.report(report{Line: line}) },
	})
	h.parent.Redactor.LearnFrom(b.Server)
	b.Lab, h.caller, err = addCaller(ctx, opened, c.Nodes)
	if err != nil {
		return nil, err
	}
	h.lab = b.Lab
	if admitter, ok := opened.(testAdmitter); ok {
		admitter.AdmitTests(h.Runner.owns)
	}
	if provider, ok := b.Lab.Network().(keyring.Provider); ok {
		h.keyring = provider.Keyring()
	}
	h.callers = callers.New(h.caller.do)
	config := live.Config{
		Blueprint: b, Catalog: catalog, Settings: c.Settings, Dir: h.Dir, Logs: h.Logs, Loopback: h.Loopback,
		Redactor: h.parent.Redactor, Callers: h.callers, IsOutside: h.isServedFromOutside(), IsSaved: h.Saves,
		UpdatePorts: func() {
			h.follower.update()
			_ = portguard.Check(ctx) // it also updates the relays of the plain lab; a conflict ends the run
		},
	}
	session := live.NewSession(config)
	h.follower.isRunning = session.IsRunning
	return session, nil
}

// runCommand waits until the parent has handed over the terminal. The targets are the addresses to which the host's ports lead.
func (h *host) runCommand(ctx context.Context, nodes api.Cluster, targets, env []string, session *live.Session) error {
	mayStart := make(chan struct{})
	signals := make(chan syscall.Signal, 1)
	go h.obey(ctx, session, targets, mayStart, signals)
	h.report(report{Cluster: &nodes})
	if !wait.For(ctx, mayStart) {
		return nil
	}
	cmd := h.Command.build(h.streams)
	env = append(env, proxyExceptions(cmd.Env, nodes, cluster.FactsOf(session.Server()))...)
	routes := routesOf(session, nodes, h.isServedFromOutside())
	if h.Saves {
		return h.serve(ctx, describeSaved(session, nodes, routes, env, h.keyring))
	}
	if h.Serves {
		return h.serve(ctx, h.describeServed(session, nodes, routes, env))
	}
	cmd.Env = slices.Concat(cmd.Env, env)
	cmd.Env = append(cmd.Env, clientVariables(cmd.Env, h.Dir)...)
	if h.keyring != nil {
		if err := h.keyring.Prepare(len(nodes.Nodes), cmd); err != nil {
			return err
		}
	}
	refusals, err := h.startCommand(ctx, cmd, session, nodes, routes)
	if err != nil {
		return fmt.Errorf("run the command: %w", err)
	}
	status, hasEnded := awaitCommand(ctx, cmd, signals)
	h.report(report{Refusals: refusals()})
	if hasEnded {
		h.report(report{Status: &status, IsUntested: status == 0 && session.CheckReached(ctx) != nil})
	}
	return nil
}

// serve writes a description of the cluster to the user's stdout. An event would have its secrets redacted.
func (h *host) serve(ctx context.Context, description any) error {
	if err := json.NewEncoder(h.streams[syscall.Stdout]).Encode(description); err != nil {
		return fmt.Errorf("print the variables: %w", err)
	}
	<-ctx.Done()
	h.report(report{Status: new(0)})
	return nil
}

// obey carries out the orders of the parent until that ends.
func (h *host) obey(ctx context.Context, session *live.Session, targets []string, mayStart chan<- struct{}, signals chan<- syscall.Signal) {
	for {
		o, argument, conn, err := h.control.receive()
		switch {
		case err != nil:
			return
		case o == startCommand:
			close(mayStart)
		case o == sendSignal:
			signals <- syscall.Signal(argument)
		case conn == nil:
		case o == relayToNode:
			go relayFromHost(ctx, h.caller, conn, targets[argument])
		case o == followPort:
			h.followHostPort(ctx, session, conn, argument)
		}
	}
}

// followHostPort refuses no connection before the first contact, because a refusal on the host leaves no trace in the sandbox.
func (h *host) followHostPort(ctx context.Context, session *live.Session, file *os.File, node int) {
	port, err := sharedPort(file)
	if err != nil { // it then resets the connections that it should refuse
		return
	}
	h.follower.add(followedPort{Port: port, node: node, mustAccept: func() bool { return !session.WasReached(ctx) }})
}
