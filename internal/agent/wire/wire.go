// Package wire carries concurrent calls over one byte stream. A call can be cancelled, and can send output before its result. Both
// ends are the same executable, so the format has no version.
package wire

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
)

// Op names a function with an argument and a result.
type Op[A, R any] string

// None is an argument or a result without content.
type None struct{}

type frameKind uint8

const (
	request frameKind = iota
	cancellation
	output
	result
)

type frame struct {
	Kind   frameKind
	Call   uint64
	Op     string
	Stream int // of output
	Body   []byte
	Err    *remoteError
}

// remoteError keeps what callers look for in an error.
type remoteError struct {
	Text        string
	Errno       syscall.Errno
	ProcessDone bool
}

func toRemote(err error) *remoteError {
	if err == nil {
		return nil
	}
	errno, _ := errors.AsType[syscall.Errno](err)
	return &remoteError{err.Error(), errno, errors.Is(err, os.ErrProcessDone)}
}

func (e *remoteError) Error() string { return e.Text }

func (e *remoteError) Unwrap() error {
	switch {
	case e.ProcessDone:
		return os.ErrProcessDone
	case e.Errno != 0:
		return e.Errno
	}
	return nil
}

// sender is safe for concurrent use.
type sender struct {
	mu      sync.Mutex
	encoder *gob.Encoder
}

func (s *sender) send(f frame) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.encoder.Encode(f)
}

func encode(value any) ([]byte, error) {
	var body bytes.Buffer
	err := gob.NewEncoder(&body).Encode(value)
	return body.Bytes(), err
}

func decode[T any](body []byte) (value T, err error) {
	err = gob.NewDecoder(bytes.NewReader(body)).Decode(&value)
	return value, err
}

// Handlers holds the functions that a server offers.
type Handlers map[string]func(ctx context.Context, body []byte) ([]byte, error)

// Handle adds the function behind an operation.
func (op Op[A, R]) Handle(h Handlers, do func(context.Context, A) (R, error)) {
	h[string(op)] = func(ctx context.Context, body []byte) ([]byte, error) {
		argument, err := decode[A](body)
		if err != nil {
			return nil, err
		}
		value, err := do(ctx, argument)
		if err != nil {
			return nil, err
		}
		return encode(value)
	}
}

// Serve answers calls until in or ctx ends. Then it cancels the running ones and waits for them. It calls received for each frame.
func Serve(ctx context.Context, in io.Reader, out io.Writer, h Handlers, received func()) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	frames := make(chan frame)
	go func() { // ends with in, at the latest with the process
		defer cancel()
		for decoder := gob.NewDecoder(in); ctx.Err() == nil; {
			var f frame
			if decoder.Decode(&f) != nil {
				return
			}
			select {
			case frames <- f:
			case <-ctx.Done():
			}
		}
	}()
	replies := &sender{encoder: gob.NewEncoder(out)}
	var cancels sync.Map
	for {
		var f frame
		select {
		case f = <-frames:
			received()
		case <-ctx.Done():
			return
		}
		if f.Kind == cancellation {
			if cancelCall, ok := cancels.Load(f.Call); ok {
				cancelCall.(context.CancelFunc)()
			}
			continue
		}
		ctx, cancelCall := context.WithCancel(context.WithValue(ctx, outputKey{}, outputWriter{replies: replies, call: f.Call}))
		cancels.Store(f.Call, cancelCall)
		running.Go(func() {
			defer cancels.Delete(f.Call)
			defer cancelCall()
			body, err := h[f.Op](ctx, f.Body)
			_ = replies.send(frame{Kind: result, Call: f.Call, Body: body, Err: toRemote(err)}) // if it fails, in ends too
		})
	}
}

type outputKey struct{}

type outputWriter struct {
	replies *sender
	call    uint64
	stream  int
}

func (w outputWriter) Write(p []byte) (int, error) {
	if err := w.replies.send(frame{Kind: output, Call: w.call, Stream: w.stream, Body: p}); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Output returns the writer that the caller of a handler has given at this position.
func Output(ctx context.Context, stream int) io.Writer {
	w, _ := ctx.Value(outputKey{}).(outputWriter)
	w.stream = stream
	return w
}
