// Package child runs tasks in child processes of this executable. A task is one JSON value on the child's stdin, followed by
// requests. The child answers with events on its stdout, and stops in good order when its stdin ends.
package child

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/files/private"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/subid"
	"chaosctl/internal/linux/userenv"
	"chaosctl/runner/event"
)

// Options say how a child runs.
type Options struct {
	Executable string
	Program    string          // the name of a cluster.Program that calls Serve
	Sandboxed  bool            // it is the first process of a sandbox
	Marked     bool            // without a sandbox, a janitor ends all that it has started, and removes its TMPDIR
	Stop       <-chan struct{} // closed to end it in good order
	Heal       *HealSignal     // may be nil
	Messages   <-chan any      // go to Parent.Receive as JSON; may be nil
	Janitors   []string        // names of programs that run after the end of the sandbox, even if this process is killed
	Secrets    secret.Values   // the child gets them beside its task; its events and errors are redacted
	// Images are the folders of the images that a sandbox runs, and DataDir has the disks of its nodes: see subid.Loan.
	Images  []string
	DataDir string
	// TempDir holds the TMPDIR of a Marked child. The default is that of this process.
	TempDir string
	// Isolate gives a Marked child namespaces. It may be nil.
	Isolate func(*syscall.SysProcAttr)
	// Temporary are absolute paths of a Sandboxed or Marked child. They are removed if this process is killed.
	Temporary []string
	// Files are inherited from descriptor 3 on. The child must keep them from its own commands.
	Files []*os.File
	// Environment is what userenv.Load returns in a Sandboxed or Marked child. It may be nil.
	Environment userenv.Environment
	// HasDeadline kills a child that is stopped, or whose Heartbeat is missing or shows no progress.
	HasDeadline bool
}

// Child is a running task.
type Child struct {
	process process
	stdout  io.Reader
	stderr  *cluster.Tail
	ended   chan struct{}
	secrets secret.Values

	wholeStderr headBuffer
	watchdog    *watchdog
}

type process interface {
	Wait() error
	Kill() error
}

// stderrLines is the number of last lines of stderr that an error quotes.
const stderrLines = 40

// Start starts a child and sends it a task. The end of ctx kills it. The caller must call Events.
func Start(ctx context.Context, o Options, task any) (*Child, error) {
	cmd := exec.Command(o.Executable, o.Program)
	cmd.Env = childEnv()
	cmd.ExtraFiles = slices.Clone(o.Files)
	c := &Child{stderr: cluster.NewTail(stderrLines), ended: make(chan struct{}), secrets: o.Secrets, watchdog: &watchdog{}}
	cmd.Stderr = io.MultiWriter(c.stderr, &c.wholeStderr)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if c.stdout, err = cmd.StdoutPipe(); err != nil {
		return nil, err
	}
	if o.Environment != nil && (o.Sandboxed || o.Marked) {
		file, err := o.Environment.Attach(cmd)
		if err != nil {
			return nil, err
		}
		defer file.Close()
	}
	switch {
	case o.Sandboxed:
		c.process, err = startSandbox(cmd, o)
	case o.Marked:
		c.process, err = startMarked(cmd, o)
	default: // it ends with its stdin, and so gets the time to heal its faults
		cmd.Env, cmd.SysProcAttr = append(cmd.Env, loginEnv()...), &syscall.SysProcAttr{Setsid: true}
		c.process, err = plainProcess{cmd}, userenv.Start(cmd)
	}
	if err != nil {
		return nil, err
	}
	go c.control(ctx, stdin, task, o)
	if id, lives := procs.Identify(cmd.Process.Pid); lives && o.HasDeadline {
		c.watchdog.states = func() []byte {
			states, _ := procs.ThreadStates(id.PID) // without them, the child counts as idle
			return states
		}
		go c.enforceDeadline(id)
	}
	return c, nil
}

// startSandbox also starts the janitor. The sandbox has no task yet, so there is nothing to remove before that.
func startSandbox(cmd *exec.Cmd, o Options) (process, error) {
	ids := o.mapping()
	ids.Prepare(cmd)
	box, err := sandbox.Start(cmd)
	if err != nil {
		return nil, err
	}
	if len(o.Images) > 0 { // containers may have limits
		o.Janitors = append(slices.Clip(o.Janitors), cgroup.SweepProgram)
	}
	if len(o.Janitors)+len(o.Temporary) == 0 && ids.IsZero() {
		return box, nil
	}
	var started process = box
	cleanUp, err := startJanitor(o, box.PID(), ids)
	if cleanUp != nil {
		started = &cleanedProcess{box, cleanUp}
	}
	if err == nil {
		err = ids.Apply(box.PID())
	}
	if err != nil {
		return nil, errors.Join(err, started.Kill(), started.Wait())
	}
	return started, nil
}

// cleanedProcess has ended only once its janitors have.
type cleanedProcess struct {
	process
	cleanUp func() error
}

func (p *cleanedProcess) Wait() error { return errors.Join(p.process.Wait(), p.cleanUp()) }

// plainProcess is a child outside a sandbox.
type plainProcess struct{ *exec.Cmd }

func (p plainProcess) Kill() error {
	if err := p.Process.Kill(); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

func (c *Child) control(ctx context.Context, stdin io.WriteCloser, task any, o Options) {
	defer context.AfterFunc(ctx, func() { _ = c.process.Kill() })()
	requests := json.NewEncoder(stdin)
	healNow := o.Heal.Next()
	for err := sendTask(requests, task, o.Secrets); err == nil; { // else the child has ended
		select {
		case <-healNow:
			healNow = o.Heal.Next()
			err = requests.Encode(healRequest)
			continue
		case value := <-o.Messages:
			err = requests.Encode(message[any]{value})
			continue
		case <-o.Stop:
		case <-c.ended:
		}
		break
	}
	_ = stdin.Close()
	<-c.ended
}

// Events passes on the child's events until it ends. It returns an error with the last lines of
// stderr unless the child ended normally.
func (c *Child) Events(handle func(event.Event)) error {
	return c.Read(func(e event.Event, _ json.RawMessage) { handle(e) })
}

// Read is Events for a caller that also needs the text of each event, because the child may be of another release.
func (c *Child) Read(handle func(event.Event, json.RawMessage)) error {
	defer close(c.ended)
	err := c.relay(handle)
	if err != nil {
		err = errors.Join(err, c.process.Kill())
	}
	exit := c.process.Wait()
	if errors.Is(err, ErrMissedDeadline) { // the last lines of its dump say nothing
		return err
	}
	err = errors.Join(err, exit)
	if lines := c.stderr.Lines(); err != nil && len(lines) > 0 {
		return fmt.Errorf("%w: %s", err, c.secrets.Redactor().Text(strings.Join(lines, " | ")))
	}
	return err
}

func (c *Child) relay(handle func(event.Event, json.RawMessage)) error {
	for decoder := json.NewDecoder(watchedOutput{c.stdout, c.watchdog}); ; {
		var text json.RawMessage
		var e event.Event
		err := decoder.Decode(&text)
		if err == nil {
			err = json.Unmarshal(text, &e)
		}
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, ErrMissedDeadline):
			return err
		case err != nil:
			return fmt.Errorf("read its events: %w", err)
		case e.Progress != nil:
			c.watchdog.observe(e.Progress)
		default:
			handle(e, text)
		}
	}
}

// childEnv returns an environment without the user's settings. Network tools are in sbin folders,
// which cron does not search.
func childEnv() []string {
	return append([]string{
		"PATH=" + SearchPath(os.Getenv("PATH")),
		"HOME=/nonexistent",
		"LC_ALL=C",
		"GOTRACEBACK=single", // the stacks of other goroutines would push a panic out of the last lines
		userenv.ImageCacheVariable + "=" + userenv.ImageCache(),
		userenv.ShareVariable + "=" + strings.Join(userenv.Shared(), ":"),
	}, private.Environment()...)
}

// loginEnv returns what the commands of a child need to act as the user. The child itself has all variables from package userenv.
func loginEnv() []string {
	env := []string{"CHAOSCTL_USER_HOME=" + cmp.Or(os.Getenv("CHAOSCTL_USER_HOME"), os.Getenv("HOME"))}
	for _, name := range []string{"USER", "SSH_AUTH_SOCK", subid.Variable} {
		if value, isSet := os.LookupEnv(name); isSet {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// SearchPath adds the sbin folders to a PATH.
func SearchPath(path string) string {
	dirs := strings.Split(path, ":")
	if path == "" {
		dirs = []string{"/usr/local/bin", "/usr/bin", "/bin"}
	}
	for _, sbin := range []string{"/usr/local/sbin", "/usr/sbin", "/sbin"} {
		if !strings.Contains(":"+path+":", ":"+sbin+":") {
			dirs = append(dirs, sbin)
		}
	}
	return strings.Join(dirs, ":")
}
