package custom

import (
	"fmt"
	"time"

	"chaosctl/cluster"

	"github.com/goccy/go-yaml/token"
)

// MaxFileSize is the size in bytes of the largest description or fault file.
const MaxFileSize = 1 << 20

// Limits of a file. The parser needs memory for the whole path of every value, so they are checked before it runs.
const (
	maxTokens    = 20_000
	maxNesting   = 32
	maxKeyLength = 512
	// maxExpanded bounds the bytes of a file in which aliases are replaced, and those of an expanded template.
	maxExpanded = 4 << 20
	maxSteps    = 1 << 20 // of a template: each text, value and round of a loop
)

// Limits of what services and commands answer.
const (
	maxAnswer  = 4 << 20
	maxPage    = 64 << 20  // of read_all
	maxPageSum = 128 << 20 // of all its pages
	maxResults = 1 << 20   // of a jq program
	maxKeys    = 1 << 20   // on all pages
	// maxValues bounds the keys and values of a JSON answer, which take up to fifty times the memory of their text.
	maxValues = 1 << 22
	maxLevels = 10_000 // of a JSON answer, as in encoding/json
)

// A jq program gets jqTime, and jqTimePerMiB more for each MiB of the answer.
const (
	jqTime       = 3 * time.Second
	jqTimePerMiB = time.Second
)

// checkJSON refuses an answer with too many or too deeply nested values, before it is decoded.
func checkJSON(text string) error {
	values, level, inString := 0, 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			inString = !inString
		case inString:
			if c == '\\' {
				i++
			}
		case c == '[', c == '{':
			values, level = values+1, level+1
		case c == ']', c == '}':
			level--
		case c == ',', c == ':':
			values++
		}
		if level > maxLevels {
			return &cluster.LimitError{What: "the answer", Limit: maxLevels, Unit: "levels"}
		} else if values > maxValues {
			return &cluster.LimitError{What: "the answer", Limit: maxValues, Unit: "keys and values"}
		}
	}
	return nil
}

// checkShape refuses a file with too many or too deeply nested values.
func checkShape(tokens token.Tokens) error {
	var columns []int // of the open blocks
	brackets := 0
	for i, t := range tokens {
		column := -1
		switch t.Type { //nolint:exhaustive // no other token opens or closes anything
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(0, brackets-1)
		case token.SequenceEntryType, token.MappingKeyType:
			column = t.Position.Column
		case token.MappingValueType:
			if t.Prev != nil {
				t, column = t.Prev, t.Prev.Position.Column
			}
			if len(t.Value) > maxKeyLength {
				return limitAt(t, "a key is longer than the limit of %d bytes", maxKeyLength)
			}
		}
		if column >= 0 && brackets == 0 {
			for len(columns) > 0 && columns[len(columns)-1] >= column {
				columns = columns[:len(columns)-1]
			}
			columns = append(columns, column)
		}
		switch {
		case len(columns)+brackets > maxNesting:
			return limitAt(t, "values are nested deeper than the limit of %d levels", maxNesting)
		case i >= maxTokens:
			return limitAt(t, "the file has more than the limit of %d keys, values and signs", maxTokens)
		}
	}
	return nil
}

func limitAt(t *token.Token, format string, limit int) error {
	return fmt.Errorf("line %d, column %d: %s", t.Position.Line, t.Position.Column, fmt.Sprintf(format, limit))
}
