package history

import (
	"bytes"
	"encoding/json"
	"fmt"

	"chaosctl/internal/input/storedfile"
)

// lineReader reads the lines of a history in today's shape.
type lineReader struct {
	input *inputReader
	lines *json.Decoder

	migrateChunk func([]byte) ([]byte, error) // nil if the chunks need no migration
}

// header reads the first line.
func (r *lineReader) header() (header fileHeader, err error) {
	var line json.RawMessage
	if err := r.lines.Decode(&line); err != nil {
		return fileHeader{}, r.input.classify(err)
	}
	if line, r.migrateChunk, err = storedfile.History(line); err != nil {
		return fileHeader{}, err
	}
	if err := json.Unmarshal(line, &header); err != nil {
		return fileHeader{}, r.input.classify(err)
	}
	if header.Schema == "" {
		return fileHeader{}, fmt.Errorf("the history has no schema; %w", ErrSchema)
	}
	if err := checkExpectations(line); err != nil {
		return fileHeader{}, fmt.Errorf("expectations, written by %q: %w; %w", header.WrittenBy, err, ErrSchema)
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
	if r.migrateChunk == nil {
		return r.lines.Decode(into)
	}
	var line json.RawMessage
	if err := r.lines.Decode(&line); err != nil {
		return err
	}
	line, err := r.migrateChunk(line)
	if err != nil {
		return err
	}
	return json.Unmarshal(line, into)
}
