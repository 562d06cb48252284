package reports

import (
	"bytes"
	"encoding/json"
	"fmt"

	"chaosctl/internal/sys/buildinfo"
	"chaosctl/metrics"
)

// Keys that every stored file has.
const (
	schemaKey    = "schema"
	writtenByKey = "written_by"
)

// writeWithFormat writes an object that has no fields for its format and its writer, and adds both.
func writeWithFormat(path string, object any) error {
	text, err := withFormat(object)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return writeJSON(path, text)
}

// withFormat works on the text, to keep the order of the keys. Other values than objects stay as they are.
func withFormat(object any) (json.RawMessage, error) {
	text, err := encodeJSON(object, "")
	if err != nil || text[0] != '{' {
		return text, err
	}
	var keys map[string]json.RawMessage
	if err := json.Unmarshal(text, &keys); err != nil {
		return nil, err
	}
	text = bytes.TrimSuffix(text, []byte("}\n"))
	for _, field := range [][2]string{{schemaKey, metrics.Schema}, {writtenByKey, buildinfo.Writer()}} {
		if _, found := keys[field[0]]; found {
			continue
		}
		if len(text) > len("{") {
			text = append(text, ',')
		}
		text = fmt.Appendf(text, "%q:%q", field[0], field[1])
	}
	return append(text, '}'), nil
}

// checkFormat returns an error that wraps metrics.ErrSchema if a JSON text has a format that this program cannot read.
func checkFormat(text []byte) error {
	var format struct {
		Schema    storedText `json:"schema"`
		WrittenBy storedText `json:"written_by"`
	}
	_ = json.Unmarshal(text, &format) // other values than objects have no format
	err := metrics.CheckSchema(string(format.Schema))
	if err != nil && format.WrittenBy != "" {
		return fmt.Errorf("%w; the file was written by %q", err, format.WrittenBy)
	}
	return err
}
