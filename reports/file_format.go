package reports

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"

	"chaosctl/internal/input/storedfile"
	"chaosctl/internal/stdlib/buildinfo"
)

// Keys that every stored file has.
const (
	schemaKey    = "schema"
	formatKey    = "format"
	writtenByKey = "written_by"
)

// writeWithFormat writes an object that has no fields for its schema, its format and its writer, and adds them.
func writeWithFormat(path string, mode fs.FileMode, object any) error {
	text, err := withFormat(object)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return writeJSON(path, mode, text)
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
	for _, field := range []struct {
		key   string
		value any
	}{{schemaKey, storedfile.Schema}, {formatKey, storedfile.Format}, {writtenByKey, buildinfo.Writer()}} {
		if _, found := keys[field.key]; found {
			continue
		}
		if len(text) > len("{") {
			text = append(text, ',')
		}
		text = fmt.Appendf(text, "%q:%#v", field.key, field.value)
	}
	return append(text, '}'), nil
}
