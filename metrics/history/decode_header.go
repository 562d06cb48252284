package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"

	"chaosctl/internal/input/oldformat"
)

// lineReader reads the lines of a history in today's format, whichever release wrote them.
type lineReader struct {
	input *inputReader
	lines *json.Decoder
	isOld bool
}

// header reads the first line. It checks the schema first, because all other keys may differ in another format.
func (r *lineReader) header() (fileHeader, error) {
	var line json.RawMessage
	var format fileFormat
	if err := r.lines.Decode(&line); err != nil {
		return fileHeader{}, r.input.classify(err)
	}
	if err := json.Unmarshal(line, &format); err != nil {
		return fileHeader{}, r.input.classify(err)
	}
	writer := cmp.Or(format.WrittenBy, "an unknown build")
	if format.Schema != Schema {
		return fileHeader{}, fmt.Errorf("%w: %q, written by %q", ErrSchema, format.Schema, writer)
	}
	line, r.isOld = oldformat.HistoryHeader(line)
	var header fileHeader
	if err := json.Unmarshal(line, &header); err != nil {
		return fileHeader{}, r.input.classify(err)
	}
	if err := checkExpectations(line); err != nil {
		return fileHeader{}, fmt.Errorf("%w: expectations, written by %q: %w", ErrSchema, writer, err)
	}
	return header, nil
}

// checkExpectations refuses unknown settings: a verdict that ignores one of them could be a false pass.
func checkExpectations(header []byte) error {
	var part struct {
		Expectations json.RawMessage `json:"expectations"`
	}
	if err := json.Unmarshal(header, &part); err != nil || part.Expectations == nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(part.Expectations))
	decoder.DisallowUnknownFields()
	return decoder.Decode(new(Expectations))
}

// chunk reads the next line. It returns io.EOF after the last one.
func (r *lineReader) chunk(into *fileChunk) error {
	if !r.isOld {
		return r.lines.Decode(into)
	}
	var line json.RawMessage
	if err := r.lines.Decode(&line); err != nil {
		return err
	}
	line, err := oldformat.HistoryChunk(line)
	if err != nil {
		return err
	}
	return json.Unmarshal(line, into)
}
