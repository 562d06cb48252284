package transfer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"

	"chaosctl/internal/input/textfile"
	"chaosctl/server/internal/jsontext"
	"chaosctl/server/internal/memory"
)

// readExport calls a function for each memory of an export and returns the links. It checks the syntax only, and an error
// can follow after some memories.
func readExport(from io.Reader, each func(memory.Memory) error) (exportedLinks, error) {
	r := exportReader{in: jsontext.NewDecoder(textfile.NewReader(from), maxValueBytes), each: each}
	start, err := r.token()
	if err != nil {
		return exportedLinks{}, err
	}
	if start != json.Delim('{') {
		return exportedLinks{}, errNoMemories
	}
	for r.in.More() {
		if err := r.readField(); err != nil {
			return exportedLinks{}, err
		}
	}
	if _, err := r.token(); err != nil {
		return exportedLinks{}, err
	}
	switch _, err := r.in.Token(); {
	case err == nil:
		return exportedLinks{}, errors.New("unexpected data after the export")
	case !errors.Is(err, io.EOF):
		return exportedLinks{}, syntaxError(err)
	case !r.hasMemories:
		return exportedLinks{}, errNoMemories
	}
	return r.links, nil
}

// maxValueBytes bounds one memory of an export, and every other value but the list of links.
const maxValueBytes = 64 << 20

var errNoMemories = errors.New("the export must be a JSON object with a list of memories")

func syntaxError(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("the export is not JSON: %w", err)
}

type exportReader struct {
	in          *jsontext.Decoder
	each        func(memory.Memory) error
	hasMemories bool
	links       exportedLinks
}

func (r *exportReader) token() (json.Token, error) {
	token, err := r.in.Token()
	if err != nil {
		return nil, syntaxError(err)
	}
	return token, nil
}

func (r *exportReader) readField() error {
	key, err := r.token()
	if err != nil {
		return err
	}
	if key == "memories" {
		return r.readMemories()
	}
	if key == "links" {
		r.in.MaxValueBytes = math.MaxInt64
		defer func() { r.in.MaxValueBytes = maxValueBytes }()
	}
	var value json.RawMessage
	if err := r.in.Decode(&value); err != nil {
		return syntaxError(err)
	}
	if key == "links" {
		r.links.add(value)
	}
	return nil
}

func (r *exportReader) readMemories() error {
	if r.hasMemories {
		return errors.New("the export has two lists of memories")
	}
	r.hasMemories = true
	start, err := r.token()
	if err != nil {
		return err
	}
	if start != json.Delim('[') {
		return errNoMemories
	}
	for number := 1; r.in.More(); number++ {
		m, err := r.readMemory()
		if err != nil {
			return fmt.Errorf("memory %d of the export: %w", number, err)
		}
		if err := r.each(m); err != nil {
			return err
		}
	}
	_, err = r.token()
	return err
}

func (r *exportReader) readMemory() (memory.Memory, error) {
	var text json.RawMessage
	if err := r.in.Decode(&text); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return memory.Memory{}, err
	}
	if err := jsontext.Validate(text); err != nil {
		return memory.Memory{}, err
	}
	return parseMemory(text)
}

// parseMemory matches keys by case, unlike encoding/json.
func parseMemory(text json.RawMessage) (memory.Memory, error) {
	var m memory.Memory
	var values map[string]json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return m, err
	}
	for _, field := range []struct {
		name     string
		to       any
		optional bool
	}{
		{"id", &m.ID, false},
		{"tier", &m.Tier, false},
		{"namespace", &m.Namespace, false},
		{"title", &m.Title, false},
		{"content", &m.Content, false},
		{"tags", &m.Tags, false},
		{"priority", &m.Priority, false},
		{"confidence", &m.Confidence, false},
		{"source", &m.Source, false},
		{"access_count", &m.AccessCount, false},
		{"created_at", &m.CreatedAt, false},
		{"updated_at", &m.UpdatedAt, false},
		{"last_accessed_at", &m.LastAccessedAt, true},
		{"expires_at", &m.ExpiresAt, true},
	} {
		value, ok := values[field.name]
		switch {
		case !ok && field.optional:
			continue
		case !ok:
			return m, fmt.Errorf("missing field `%s`", field.name)
		case !field.optional && string(value) == "null":
			return m, fmt.Errorf("field `%s` is null", field.name)
		}
		if err := json.Unmarshal(value, field.to); err != nil {
			return m, fmt.Errorf("field `%s`: %w", field.name, err)
		}
	}
	if memory.ValidateTier(m.Tier) != nil {
		return m, fmt.Errorf("unknown variant `%s`, expected one of `short`, `mid`, `long`", m.Tier)
	}
	m.Metadata = json.RawMessage("{}")
	if metadata, ok := values["metadata"]; ok {
		m.Metadata = jsontext.QuoteHugeNumbers(metadata)
	}
	return m, nil
}
