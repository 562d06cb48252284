package up

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/portguard"
	"chaosctl/internal/sys/privatetmp"
	"chaosctl/internal/sys/wait"
	"chaosctl/internal/tools/up/api"
	"chaosctl/internal/tools/up/live"
	"chaosctl/runner/event"
)

const program = "serve-cluster"

// requestTimeout bounds a request of the adapter, such as a step of the setup, and the header of a request to the API.
const requestTimeout = 10 * time.Second

type task struct {
	Campaign runner.Campaign
	Refused  map[string]*fault.UnsupportedError
	Dir      string
	Logs     string
	Loopback []string
	Command  command
}

// report is the step of an event. It has one of its fields.
type report struct {
	Line    string       // of progress
	Cluster *api.Cluster // is ready
	Status  *int         // of the command
	Problem string       // a crash or a missed power cut that no response has reported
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
	parent  *child.Parent
	streams [3]*os.File
	control control
	caller  *caller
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
		if unreported != nil {
			h.report(report{Problem: unreported.Error()})
		}
		err = errors.Join(err, closeErr)
	}()
	nodes, err := session.Reset(ctx)
	if err != nil {
		return err
	}
	listener, err := h.caller.listen(ctx)
	if err != nil {
		return fmt.Errorf("open the port of the API: %w", err)
	}
	token := rand.Text()
	server := &http.Server{Handler: live.Handler(ctx, session, token), ReadHeaderTimeout: requestTimeout}
	go func() { _ = server.Serve(listener) }() // it ends with this process
	return h.runCommand(ctx, nodes, fmt.Sprintf("http://%v/%s", listener.Addr(), token), session.Disks())
}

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
	return live.NewSession(live.Config{
		Blueprint: b, Catalog: catalog, Settings: c.Settings, Dir: h.Dir, Logs: privatetmp.OnHost(h.Logs), Loopback: h.Loopback,
		Redactor: h.parent.Redactor,
	}), nil
}

// runCommand waits until the parent has handed over the terminal.
func (h *host) runCommand(ctx context.Context, nodes api.Cluster, url string, disks []string) error {
	mayStart := make(chan struct{})
	signals := make(chan syscall.Signal, 1)
	go h.obey(ctx, nodes, mayStart, signals)
	h.report(report{Cluster: &nodes})
	if !wait.For(ctx, mayStart) {
		return nil
	}
	cmd := h.Command.build(h.streams)
	cmd.Env = environment(cmd.Env, nodes, url, h.Dir)
	if err := h.caller.start(cmd, h.Command.UID, h.Command.GID, disks); err != nil {
		return fmt.Errorf("run the command: %w", err)
	}
	if status, hasEnded := awaitCommand(ctx, cmd, signals); hasEnded {
		h.report(report{Status: &status})
	}
	return nil
}

// obey carries out the orders of the parent until that ends.
func (h *host) obey(ctx context.Context, nodes api.Cluster, mayStart chan<- struct{}, signals chan<- syscall.Signal) {
	for {
		o, argument, conn, err := h.control.receive()
		switch {
		case err != nil:
			return
		case o == startCommand:
			close(mayStart)
		case o == sendSignal:
			signals <- syscall.Signal(argument)
		case conn != nil:
			go relay(ctx, h.caller, conn, nodes.Nodes[argument].Address)
		}
	}
}
