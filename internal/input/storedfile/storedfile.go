// Package storedfile loads the JSON that campaigns store. It refuses newer formats and migrates older ones, so that readers know
// only today's shape.
package storedfile

import (
	"encoding/json"
	"errors"
	"fmt"

	"chaosctl/internal/input/oldformat"
)

// Format is the number that this program writes under the key "format". Raise it when the shape of a file or a rule of judging
// changes: cycles of an older format keep their stored verdict. A new shape also needs a migration in the package oldformat.
const Format = 10

// The values of the key "schema". They change only if other programs, such as dashboards, can no longer read the files.
const (
	Schema        = "chaosctl/1"
	HistorySchema = "chaosctl-history/1"
)

// ErrUnsupported means that a file has an unknown schema or a newer format.
var ErrUnsupported = errors.New("use the version of chaosctl that wrote the file")

// Record returns a line of the file of records in today's shape. Its format number stays.
func Record(line []byte) ([]byte, error) { return load(oldformat.Record, line, Schema) }

// Document returns a file with one object, such as the settings or the summary, in today's shape.
func Document(text []byte) ([]byte, error) { return load(oldformat.Document, text, Schema) }

// History returns the first line of a history in today's shape. The other lines need migrateChunk, unless that is nil.
func History(line []byte) (header []byte, migrateChunk func([]byte) ([]byte, error), err error) {
	header, err = load(oldformat.HistoryHeader, line, HistorySchema)
	return header, oldformat.ChunkMigration(line), err
}

// Fault returns the fault that a text means in a campaign whose settings were migrated.
func Fault(text string) string { return oldformat.Fault(text) }

// IsOld reports whether a text is JSON of an older format.
func IsOld(text []byte) bool { return json.Valid(text) && readStamp(text).Format < Format }

// stamp holds the keys that all formats have in common. The files of the earlier harness have none.
type stamp struct {
	Schema    any    `json:"schema"`
	Format    int    `json:"format"`
	WrittenBy string `json:"written_by"`
}

func readStamp(text []byte) (s stamp) {
	_ = json.Unmarshal(text, &s) // the reader reports damage
	return s
}

func load(kind oldformat.Kind, text []byte, schema string) ([]byte, error) {
	s := readStamp(text)
	writer := ""
	if s.WrittenBy != "" {
		writer = fmt.Sprintf(", written by %q", s.WrittenBy)
	}
	switch {
	case s.Schema != nil && s.Schema != "" && s.Schema != schema:
		return nil, fmt.Errorf("unknown schema %q%s: this program reads %q; %w", fmt.Sprint(s.Schema), writer, schema, ErrUnsupported)
	case s.Format > Format:
		return nil, fmt.Errorf("newer format %d%s: this program reads formats up to %d; %w", s.Format, writer, Format, ErrUnsupported)
	case s.Format < Format:
		return oldformat.Migrate(kind, text), nil
	}
	return text, nil
}
