package child

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/secret"
	"chaosctl/runner/event"
)

// healRequest asks a child to heal its active faults.
const healRequest = "heal"

// message is the request that carries a value of Options.Messages.
type message[T any] struct {
	Value T `json:"message"`
}

// errStopped is the cause when the context of a task ends.
var errStopped = errors.New("the shard was asked to stop")

// Parent connects a task to the process that started it. It is safe for concurrent use.
type Parent struct {
	Heal     HealSignal
	Secrets  secret.Values
	Redactor *secret.Redactor // of Secrets and those that it learns, for the files that the task writes

	messages chan json.RawMessage

	mu  sync.Mutex // guards the fields below
	out *json.Encoder
	err error
}

// Emit sends an event. Serve returns the first error.
func (p *Parent) Emit(e event.Event) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.Time.IsZero() {
		e.Time = time.Now()
	}
	if p.err == nil {
		p.err = p.out.Encode(p.redact(e))
	}
	return p.err
}

// Receive waits for the next value of Options.Messages, and decodes it. The parent must send no other one until then.
func (p *Parent) Receive(ctx context.Context, value any) error {
	select {
	case text := <-p.messages:
		return json.Unmarshal(text, value)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// serveRequest handles a request to heal, or a message.
func (p *Parent) serveRequest(request json.RawMessage) {
	var word string
	var m message[json.RawMessage]
	switch {
	case json.Unmarshal(request, &word) == nil && word == healRequest:
		p.Heal.Send()
	case json.Unmarshal(request, &m) == nil && m.Value != nil:
		select {
		case p.messages <- m.Value:
		default: // the end of the input must still be noticed
		}
	}
}

// EmitStep sends an event whose Step is a value as JSON.
func (p *Parent) EmitStep(kind event.Type, value any) error {
	step, err := json.Marshal(secret.Fields(p.Redactor, value))
	if err != nil {
		return err
	}
	return p.Emit(event.Event{Type: kind, Step: step})
}

// Serve runs in the child. It reads a task from in and runs it. The context of the task ends with in or ctx.
func Serve[Task any](ctx context.Context, in io.Reader, out io.Writer, run func(context.Context, Task, *Parent) error) error {
	var t Task
	input := json.NewDecoder(in)
	secrets, err := receiveTask(input, &t)
	if err != nil {
		return fmt.Errorf("read the task: %w", err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	parent := &Parent{Secrets: secrets, Redactor: secrets.Redactor().Learning(), out: json.NewEncoder(out)}
	parent.messages = make(chan json.RawMessage, 1)
	go func() { // ends with in, at the latest with the process
		for request := json.RawMessage(nil); input.Decode(&request) == nil; {
			parent.serveRequest(request)
		}
		cancel(errStopped)
	}()
	if err := run(ctx, t, parent); err != nil {
		return err
	}
	parent.mu.Lock()
	defer parent.mu.Unlock()
	return parent.err
}

// Task returns the program that serves one type of task.
func Task[T any](name string, run func(context.Context, T, *Parent) error) cluster.Program {
	return cluster.Program{Name: name, Main: func(ctx context.Context, _ []string, in io.Reader, out io.Writer) error {
		// If the parent is killed, the next event would end this process before it has cleaned up.
		brokenPipe := make(chan os.Signal, 1)
		signal.Notify(brokenPipe, syscall.SIGPIPE)
		defer signal.Stop(brokenPipe)
		return Serve(ctx, in, out, run)
	}}
}
