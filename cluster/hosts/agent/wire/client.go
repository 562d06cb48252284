package wire

import (
	"context"
	"encoding/gob"
	"io"
	"sync"
)

// Client calls a server. It is safe for concurrent use.
type Client struct {
	requests *sender
	done     <-chan struct{}
	cause    func() error

	mu      sync.Mutex // guards the fields below, and is held while output is delivered
	last    uint64
	pending map[uint64]pendingCall
}

type pendingCall struct {
	outputs []io.Writer
	value   any // points to the result
	done    chan *remoteError
}

// NewClient returns a client whose calls fail with the cause of session once that ends. The caller runs Receive, and closes out then.
func NewClient(session context.Context, out io.Writer) *Client {
	return &Client{
		requests: newSender(out), pending: map[uint64]pendingCall{},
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
		if err := c.deliver(f, decoder); err != nil {
			return err
		}
	}
}

func (c *Client) deliver(f frame, in *gob.Decoder) (err error) {
	var data []byte
	if f.Kind == output {
		err = in.Decode(&data) // it may take long, so without the lock
	}
	c.mu.Lock()
	call, isPending := c.pending[f.Call]
	if err == nil && f.Kind == output && f.Stream < len(call.outputs) && call.outputs[f.Stream] != nil {
		_, _ = call.outputs[f.Stream].Write(data) // a writer that fails cancels its call
	}
	c.mu.Unlock()
	if f.Kind == result && f.Err == nil {
		err = in.Decode(call.value) // nil drops it
	}
	if f.Kind == result && isPending && err == nil {
		call.done <- f.Err
	}
	return err
}

// Call runs an operation. The end of ctx cancels it, but Call still waits for the result, so that the caller knows what has happened.
// The outputs must not block, and may be nil.
func (op Op[A, R]) Call(ctx context.Context, c *Client, argument A, outputs ...io.Writer) (none R, _ error) {
	var value R
	if err := c.call(ctx, string(op), argument, pendingCall{outputs, &value, make(chan *remoteError, 1)}); err != nil {
		return none, err
	}
	return value, nil
}

func (c *Client) call(ctx context.Context, op string, argument any, call pendingCall) error {
	if err := c.cause(); err != nil {
		return err
	}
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
	_ = c.requests.send(frame{Kind: request, Call: id, Op: op}, argument) // if it fails, the session ends
	defer context.AfterFunc(ctx, func() { _ = c.requests.send(frame{Kind: cancellation, Call: id}, nil) })()
	select {
	case err := <-call.done:
		if err != nil {
			return err
		}
		return nil
	case <-c.done:
		return c.cause()
	}
}
