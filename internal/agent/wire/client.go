package wire

import (
	"context"
	"encoding/gob"
	"io"
	"sync"
)

// Client calls a server. It is safe for concurrent use.
type Client struct {
	requests sender
	done     <-chan struct{}
	cause    func() error

	mu      sync.Mutex // guards the fields below, and is held while output is delivered
	last    uint64
	pending map[uint64]pendingCall
}

type pendingCall struct {
	outputs []io.Writer
	result  chan frame
}

// NewClient returns a client whose calls fail with the cause of session once that ends. The caller runs Receive, and closes out then.
func NewClient(session context.Context, out io.Writer) *Client {
	return &Client{
		requests: sender{encoder: gob.NewEncoder(out)}, pending: map[uint64]pendingCall{},
		done: session.Done(), cause: func() error { return context.Cause(session) },
	}
}

// Receive delivers answers until in ends.
func (c *Client) Receive(in io.Reader) error {
	for decoder := gob.NewDecoder(in); ; {
		var f frame
		if err := decoder.Decode(&f); err != nil {
			return err
		}
		c.deliver(f)
	}
}

func (c *Client) deliver(f frame) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch call, ok := c.pending[f.Call]; {
	case !ok:
	case f.Kind == result:
		call.result <- f
	case f.Stream < len(call.outputs) && call.outputs[f.Stream] != nil:
		_, _ = call.outputs[f.Stream].Write(f.Body) // a writer that fails cancels its call
	}
}

// Call runs an operation. The end of ctx cancels it, but Call still waits for the result, so that the caller knows what has happened.
// The outputs must not block, and may be nil.
func (op Op[A, R]) Call(ctx context.Context, c *Client, argument A, outputs ...io.Writer) (value R, err error) {
	body, err := encode(argument)
	if err == nil {
		body, err = c.call(ctx, string(op), body, outputs)
	}
	if err != nil {
		return value, err
	}
	return decode[R](body)
}

func (c *Client) call(ctx context.Context, op string, body []byte, outputs []io.Writer) ([]byte, error) {
	if err := c.cause(); err != nil {
		return nil, err
	}
	call := pendingCall{outputs, make(chan frame, 1)}
	c.mu.Lock()
	c.last++
	id := c.last
	c.pending[id] = call
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.pending, id)
	}()
	_ = c.requests.send(frame{Kind: request, Call: id, Op: op, Body: body}) // if it fails, the session ends
	defer context.AfterFunc(ctx, func() { _ = c.requests.send(frame{Kind: cancellation, Call: id}) })()
	select {
	case f := <-call.result:
		if f.Err != nil {
			return nil, f.Err
		}
		return f.Body, nil
	case <-c.done:
		return nil, c.cause()
	}
}
