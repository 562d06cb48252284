// Package stream splits a response that may have no end into messages.
package stream

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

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

// Events passes on each server-sent event that has data, as the HTML standard defines them. It returns the first error of handle.
func Events(in io.Reader, handle func(Event) error) error {
	limited := &bounded.Reader{In: in, What: "an event with the comments before it", Limit: MaxMessage}
	lines := bufio.NewScanner(limited)
	lines.Buffer(nil, 2*MaxMessage) // the limit of the reader has the better error
	lines.Split(splitLines())
	var id, eventType string
	var data strings.Builder
	for lines.Scan() {
		field, value, _ := strings.Cut(strings.TrimPrefix(lines.Text(), "\ufeff"), ":")
		value = strings.TrimPrefix(value, " ")
		switch {
		case field == "id":
			id = value
		case field == "event":
			eventType = value
		case field == "data":
			data.WriteString(value + "\n")
		case len(lines.Bytes()) == 0:
			if text, hasData := strings.CutSuffix(data.String(), "\n"); hasData {
				limited.Reset() // not after comments, so that a flood of them meets the limit
				if err := handle(Event{id, cmp.Or(eventType, "message"), text}); err != nil {
					return err
				}
			}
			eventType = ""
			data.Reset()
		}
	}
	return lines.Err()
}

// splitLines accepts CR, LF and CRLF, and drops a last line that is cut off. It does not wait for the byte after a CR.
func splitLines() bufio.SplitFunc {
	followsCR := false
	return func(data []byte, _ bool) (advance int, line []byte, _ error) {
		start := 0
		if followsCR && bytes.HasPrefix(data, []byte("\n")) {
			start = 1
		}
		length := bytes.IndexAny(data[start:], "\r\n")
		if length < 0 {
			return 0, nil, nil
		}
		end := start + length
		followsCR = data[end] == '\r'
		return end + 1, data[start:end], nil
	}
}
