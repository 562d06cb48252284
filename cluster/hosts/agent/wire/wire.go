// Package wire carries concurrent calls over one byte stream. A call can be cancelled, and can send output before its result. Both
// ends are the same executable, so the format has no version.
package wire

import (
	"bufio"
	"cmp"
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

// frame is followed by a value: the argument, the output or the result. A cancellation and an error have none.
type frame struct {
	Kind   frameKind
	Call   uint64
	Op     string
	Stream int // of output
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
	buffer  *bufio.Writer
	encoder *gob.Encoder
}

func newSender(out io.Writer) *sender {
	buffer := bufio.NewWriter(out)
	return &sender{buffer: buffer, encoder: gob.NewEncoder(buffer)}
}

// send writes a frame and, unless it is nil, its value.
func (s *sender) send(f frame, value any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.encoder.Encode(f)
	if err == nil && value != nil {
		err = s.encoder.Encode(value)
	}
	return cmp.Or(err, s.buffer.Flush())
}

// Handlers holds the functions that a server offers. Each reads its argument, and returns the work.
type Handlers map[string]func(*gob.Decoder) (work, error)

type work func(context.Context) (any, error)

// Handle adds the function behind an operation.
func (op Op[A, R]) Handle(h Handlers, do func(context.Context, A) (R, error)) {
	h[string(op)] = func(in *gob.Decoder) (work, error) {
		var argument A
		err := in.Decode(&argument)
		return func(ctx context.Context) (any, error) { return do(ctx, argument) }, err
	}
}

// incoming is a frame with the work that it asks for.
type incoming struct {
	frame
	work work
}

func (h Handlers) read(in *gob.Decoder) (f incoming, err error) {
	if err = in.Decode(&f.frame); err == nil && f.Kind == request {
		f.work, err = h[f.Op](in)
	}
	return f, err
}

// Serve answers calls until in or ctx ends. Then it cancels the running ones and waits for them. It calls received for each frame.
func Serve(ctx context.Context, in io.Reader, out io.Writer, h Handlers, received func()) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	frames := make(chan incoming)
	go func() { // ends with in, at the latest with the process
		defer cancel()
		for decoder := gob.NewDecoder(in); ctx.Err() == nil; {
			f, err := h.read(decoder)
			if err != nil {
				return
			}
			select {
			case frames <- f:
			case <-ctx.Done():
			}
		}
	}()
	replies := newSender(out)
	var cancels sync.Map
	for {
		var f incoming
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
			value, err := f.work(ctx)
			if err != nil {
				value = nil
			}
			_ = replies.send(frame{Kind: result, Call: f.Call, Err: toRemote(err)}, value) // if it fails, in ends too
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
	if err := w.replies.send(frame{Kind: output, Call: w.call, Stream: w.stream}, p); err != nil {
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
