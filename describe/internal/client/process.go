package client

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/network/portguard"
)

// outputDelay bounds the wait for the last output of an ended client, whose children may keep its pipes open.
const outputDelay = time.Second

// process is one run of a client. It is safe for concurrent use.
type process struct {
	alive   context.Context //nolint:containedctx // the lifetime of the run; its cause says why it ended
	kill    context.CancelCauseFunc
	greeted chan struct{} // closed when operations is set
	ended   chan struct{} // closed when nothing of the run is left
	timeout time.Duration // of a request

	operations []string

	writing sync.Mutex // guards stdin
	stdin   *os.File

	mu      sync.Mutex // guards the fields below
	lastID  int
	pending map[int]chan answer
}

// startProcess starts a run. The function gets the reason for its end, before ended is closed.
func startProcess(cmd *exec.Cmd, config Config, log io.Writer, onEnd func(error)) *process {
	p := &process{greeted: make(chan struct{}), ended: make(chan struct{}), timeout: config.Timeout, pending: map[int]chan answer{}}
	p.alive, p.kill = context.WithCancelCause(context.Background())
	go func() {
		defer close(p.ended)
		runtime.LockOSThread() // Pdeathsig follows the thread that started the child, so no other goroutine may end it
		defer runtime.UnlockOSThread()
		p.kill(p.run(cmd, config.Start, log))
		onEnd(context.Cause(p.alive))
	}()
	return p
}

// run returns why the client ended.
func (p *process) run(cmd *exec.Cmd, start func(*exec.Cmd) error, log io.Writer) error {
	requests, stdin, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("start the client: %w", err)
	}
	defer stdin.Close()
	answers, stdout, err := os.Pipe()
	if err != nil {
		return errors.Join(fmt.Errorf("start the client: %w", err), requests.Close())
	}
	defer answers.Close()
	lastWords := cluster.NewTail(2)
	p.stdin = stdin
	cmd.Stdin, cmd.Stdout, cmd.Stderr = requests, stdout, io.MultiWriter(lastWords, log)
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}, outputDelay
	err = start(cmd)
	_, _ = requests.Close(), stdout.Close() // the client has its own
	if err != nil {
		script := cmd.Path
		if !filepath.IsAbs(script) {
			script = filepath.Join(cmd.Dir, script)
		}
		return fmt.Errorf("start the client: %w", cmp.Or(textfile.CheckScript(script), err))
	}
	killGroup := func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // it fails if all have ended
	defer context.AfterFunc(p.alive, killGroup)()
	var reader sync.WaitGroup
	reader.Go(func() {
		if err := p.read(answers); err != nil {
			p.kill(err)
		}
	})
	_ = cmd.Wait() // ProcessState has the result
	killGroup()
	_ = answers.SetReadDeadline(time.Now().Add(outputDelay)) // pipes support it
	reader.Wait()
	if words := oneLine(strings.Join(lastWords.Lines(), " | ")); words != "" {
		return fmt.Errorf("the client ended (%v): %s", cmd.ProcessState, words)
	}
	return fmt.Errorf("the client ended (%v)", cmd.ProcessState)
}

// read passes on the client's lines until its output ends or breaks the protocol.
func (p *process) read(output io.Reader) error {
	lines := bufio.NewReaderSize(textfile.NewReader(output), 64<<10)
	for handle := p.handleGreeting; ; {
		line, err := bounded.Line(lines, bounded.MaxPage)
		if err == nil {
			err = bounded.CheckJSON(line)
		}
		if bounded.Exceeded(err) {
			return protocolError{fmt.Errorf("the client wrote too much: %w", err)}
		}
		if _, isNoText := errors.AsType[*textfile.EncodingError](err); isNoText {
			return protocolError{fmt.Errorf("the output of the client: %w", err)}
		}
		if err != nil {
			return nil //nolint:nilerr // the exit status says more, and a last line that was cut off is no answer
		}
		if line = bytes.TrimSpace(line); len(line) == 0 {
			continue
		}
		if err := handle(line); err != nil {
			return err
		}
		handle = p.handleAnswer
	}
}

func (p *process) handleGreeting(line []byte) error {
	g, err := parseGreeting(line)
	if err == nil {
		p.operations = g.Operations
		close(p.greeted)
	}
	return err
}

func (p *process) handleAnswer(line []byte) error {
	a, err := parseAnswer(line)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	waiting, ok := p.pending[a.ID]
	if !ok {
		return badLine(line, "no request with this id waits for a response")
	}
	delete(p.pending, a.ID)
	waiting <- a
	return nil
}

// newID returns a number for a request or a connection.
func (p *process) newID() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastID++
	return p.lastID
}

// send writes a request. A client that does not take it hangs, and is killed.
func (p *process) send(r request) error {
	line, err := json.Marshal(r)
	if err != nil {
		return err
	}
	p.writing.Lock()
	defer p.writing.Unlock()
	_ = p.stdin.SetWriteDeadline(time.Now().Add(p.hangLimit())) // it fails if the write does
	if _, err = p.stdin.Write(append(line, '\n')); errors.Is(err, os.ErrDeadlineExceeded) {
		p.kill(fmt.Errorf("the client hangs: it has read no request for %v", p.hangLimit()))
	}
	return err
}

// hangLimit is how long a request may go on after its caller has given up. A driver that waits for a paused node often returns by
// then, which spares the other sessions a restart.
func (p *process) hangLimit() time.Duration { return 2 * p.timeout }

// exchange sends a request and waits for its answer.
func (p *process) exchange(ctx context.Context, r request, sent func()) (answer, error) {
	if err := portguard.Check(ctx); err != nil {
		return answer{}, err
	}
	r.ID = p.newID()
	waiting := make(chan answer, 1)
	p.mu.Lock()
	p.pending[r.ID] = waiting
	p.mu.Unlock()
	if p.send(r) == nil && sent != nil { // otherwise the client is ending, and its end says why
		sent()
	}
	select {
	case a := <-waiting:
		return a, nil
	case <-p.alive.Done():
		if len(waiting) > 0 {
			return <-waiting, nil
		}
		return answer{}, context.Cause(p.alive)
	case <-ctx.Done():
		go p.awaitLate(r, waiting)
		return answer{}, context.Cause(ctx)
	}
}

// awaitLate kills the client unless it answers an abandoned request soon.
func (p *process) awaitLate(r request, waiting <-chan answer) {
	select {
	case <-waiting:
	case <-p.alive.Done():
	case <-time.After(p.hangLimit()):
		p.kill(fmt.Errorf("the client hangs: %s for node %d is still unanswered %v after its timeout", r.Op, r.Node, p.hangLimit()))
	}
}
