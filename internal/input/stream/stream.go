// Package stream splits a response that may have no end into messages.
package stream

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/tmaxmax/go-sse"

	"chaosctl/internal/input/bounded"
)

// MaxMessage is the length in bytes of the longest message.
const MaxMessage = 16 << 20

// ErrSyntax marks a stream that is wrong, and not merely cut off.
var ErrSyntax = errors.New("the stream is neither JSON nor of the type text/event-stream")

// JSON passes on each value of a sequence, such as JSON lines or a single document. It returns the first error of handle.
func JSON(in io.Reader, handle func(message []byte) error) error {
	limited := &bounded.Reader{In: in, What: "a message", Limit: MaxMessage}
	decoder := json.NewDecoder(limited)
	for {
		var message json.RawMessage
		err := decoder.Decode(&message)
		switch _, isWrong := errors.AsType[*json.SyntaxError](err); {
		case isWrong:
			rest, _ := io.ReadAll(decoder.Buffered()) // it is in memory
			return cmp.Or(bounded.CheckDepth(string(rest)), fmt.Errorf("%w: %.100q", ErrSyntax, bytes.TrimSpace(rest)))
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		limited.Reset()
		if err := handle(message); err != nil {
			return err
		}
	}
}

// Event is a server-sent event.
type Event struct {
	ID, Type, Data string
}

// Events passes on each server-sent event whose data is not empty. It returns the first error of handle.
func Events(in io.Reader, handle func(Event) error) error {
	limited := &bounded.Reader{In: in, What: "an event with the comments before it", Limit: MaxMessage}
	config := &sse.ReadConfig{MaxEventSize: 2 * MaxMessage} // the limit of the reader has the better error
	for event, err := range sse.Read(limited, config) {
		if err != nil {
			return err
		}
		if event.Data == "" {
			continue
		}
		limited.Reset() // not after comments, so that a flood of them meets the limit
		if err := handle(Event{event.LastEventID, cmp.Or(event.Type, "message"), event.Data}); err != nil {
			return err
		}
	}
	return nil
}
