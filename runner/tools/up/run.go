package up

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"chaosctl/cluster/process/child"
	"chaosctl/cluster/process/image"
	"chaosctl/internal/linux/subid"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

// stopGrace is how long the command may take to end after SIGTERM or SIGHUP.
const stopGrace = 10 * time.Second

// Options describe the command, and connect a run to its caller.
type Options struct {
	Executable string
	Path       string // of the command
	Args, Env  []string
	Dir        string
	Streams    [3]*os.File // stdin, stdout and stderr
	IsShell    bool
	// Serves replaces the command: stdout gets an api.Served, and the cluster lasts until Done is closed.
	Serves bool
	Done   <-chan struct{} // may be nil
	Logs   string          // an existing folder that keeps the logs of the nodes, as an absolute path; may be empty

	Signals  <-chan os.Signal     // for the command; may be nil
	Progress func(line string)    // about what the start of the nodes waits for
	Ready    func(api.Cluster)    // is called before the command starts
	Warn     func(problem string) // gets a crash that the command has not seen
	Refused  func(note string)    // gets one for each server or file that was refused to the command or to the nodes

	saves bool // with Serves, stdout gets a Saved
}

// Run starts the cluster and the command, and returns the exit status of that as a shell would. The end of ctx kills all. An
// *event.StopReason says why the command has not run.
func (p *Plan) Run(ctx context.Context, o Options) (status int, err error) {
	if !o.Serves && isGuarded(p.Campaign) {
		if err := checkGuard(); err != nil {
			return 0, err
		}
	}
	root, err := filepath.Abs(filepath.Join(os.TempDir(), "chaosctl-up-"+randomName()))
	if err != nil {
		return 0, err
	}
	if err := os.Mkdir(root, 0o711); err != nil { // a node may run as another user, but others cannot find the folder within
		return 0, fmt.Errorf("create a folder for the nodes: %w", err)
	}
	defer func() { err = errors.Join(err, subid.RemoveAll(root)) }()
	control, childEnd, err := newControl()
	if err != nil {
		return 0, err
	}
	defer control.close()
	defer childEnd.Close()
	console, err := openConsole(o.Streams, !o.Serves)
	if err != nil {
		return 0, err
	}
	defer console.close()
	t := task{
		Campaign: p.Campaign, Refused: p.catalog.Refused, Dir: filepath.Join(root, randomName()), Logs: o.Logs,
		Command: newCommand(o, console.isTerminal()), Serves: o.Serves, Saves: o.saves,
	}
	if o.Serves {
		t.Runner = parseTestRunner(userenv.Environment(o.Env).Get(runnerVariable))
	}
	if err := writeClients(t.Dir, o.Executable); err != nil {
		return 0, fmt.Errorf("write the fixture for pytest: %w", err)
	}
	s := &supervisor{options: o, control: control, console: console, stop: make(chan struct{})}
	if p.catalog.Place.Sandboxed {
		count := p.Campaign.Nodes
		if o.Serves {
			count++ // for the API
		}
		ports, err := openHostPorts(ctx, count, control)
		if err != nil {
			return 0, err
		}
		defer ports.close()
		t.Loopback = ports.addresses()
		s.nodePorts = ports[:p.Campaign.Nodes]
	}
	running, err := child.Start(ctx, child.Options{
		Executable: o.Executable, Program: program, Sandboxed: p.catalog.Place.Sandboxed, Marked: p.catalog.Place.SharesHost,
		Stop: s.stop, Janitors: p.catalog.Janitors(), Secrets: p.Campaign.Secrets, Temporary: []string{root},
		Images: image.Dirs(p.Campaign.Images), DataDir: t.Dir, Files: append(console.streams[:], childEnd),
	}, t)
	if err != nil {
		return 0, err
	}
	return s.follow(running)
}

// randomName is short, because the path of a Unix socket has at most 107 bytes.
func randomName() string { return rand.Text()[:10] }

// supervisor passes signals to the child process, and takes its events.
type supervisor struct {
	options   Options
	control   control
	console   *console
	stop      chan struct{}
	nodePorts hostPorts

	hasCommand bool
	signal     syscall.Signal // the first one that should end the command
	signaledAt time.Time
	deadline   <-chan time.Time // at which the child is stopped
	refusals   []string         // that were passed on
	status     *int
	err        error
}

func (s *supervisor) follow(running *child.Child) (status int, err error) {
	events := make(chan event.Event)
	ended := make(chan error)
	go func() { ended <- running.Events(func(e event.Event) { events <- e }) }()
	signals := s.options.Signals
	done := s.options.Done
	for {
		select {
		case e := <-events:
			s.err = errors.Join(s.err, s.handle(e))
		case signal := <-signals:
			s.forward(signal.(syscall.Signal))
		case <-done:
			s.deadline = time.After(0)
			done = nil
		case <-s.deadline:
			close(s.stop)
			signals = nil
			done = nil
		case err := <-ended:
			return s.result(errors.Join(s.err, err))
		}
	}
}

func (s *supervisor) handle(e event.Event) error {
	if e.StopReason != nil {
		return e.StopReason
	}
	var r report
	if err := json.Unmarshal(e.Step, &r); err != nil {
		return err
	}
	switch {
	case r.Status != nil:
		s.status = r.Status
		if r.IsUntested {
			return live.ErrNeverReached
		}
	case r.Cluster != nil && s.signal == 0:
		s.options.Ready(*r.Cluster)
		s.console.attach()
		s.hasCommand = !s.options.Serves
		return errors.Join(s.nodePorts.share(s.control), s.control.send(startCommand, 0, nil))
	case r.Refusals != nil:
		s.noteRefusals(r.Refusals)
	case r.Problem != "":
		s.options.Warn(r.Problem)
	case r.Line != "" && !s.hasCommand:
		s.options.Progress(r.Line)
	}
	return nil
}

// noteRefusals names a server once, even if both the command and a node have tried to reach it.
func (s *supervisor) noteRefusals(notes []string) {
	for _, note := range notes {
		if !slices.Contains(s.refusals, note) {
			s.refusals = append(s.refusals, note)
			s.options.Refused(note)
		}
	}
}

// forward lets the command decide what a signal means, as a terminal does. A later second one ends it.
func (s *supervisor) forward(signal syscall.Signal) {
	const repeatWindow = time.Second // GNU timeout signals a process, and then its group
	isForProgram := s.hasCommand && s.options.IsShell && signal == syscall.SIGINT
	switch {
	case isForProgram:
		_ = s.control.send(sendSignal, int(signal), nil) // the child may have ended
	case s.signal == 0:
		s.forwardFirst(signal)
	case time.Since(s.signaledAt) >= repeatWindow:
		s.deadline = time.After(0)
	}
}

func (s *supervisor) forwardFirst(signal syscall.Signal) {
	s.signal = signal
	s.signaledAt = time.Now()
	if !s.hasCommand {
		s.deadline = time.After(0)
		return
	}
	if signal != syscall.SIGINT {
		s.deadline = time.After(stopGrace)
	}
	if s.options.IsShell { // it ignores SIGTERM
		signal = syscall.SIGHUP
	}
	_ = s.control.send(sendSignal, int(signal), nil) // the child may have ended
}

func (s *supervisor) result(err error) (int, error) {
	switch {
	case s.status != nil:
		return *s.status, err
	case s.signal != 0:
		return signalStatus + int(s.signal), nil
	case err == nil && wait.IsClosed(s.options.Done):
		err = errors.New("stdin has ended before the nodes were ready: keep it open for as long as the cluster is needed")
	case err == nil:
		err = errors.New("the cluster has ended before the command")
	}
	return 0, err
}
