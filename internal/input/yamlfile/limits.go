package yamlfile

import (
	"fmt"

	"github.com/goccy/go-yaml/token"
)

// MaxSize is the size in bytes of the largest file.
const MaxSize = 1 << 20

// Limits of a file. The parser needs memory for the whole path of every value, so they are checked before it runs.
const (
	maxTokens    = 20_000
	maxNesting   = 32
	maxKeyLength = 512
)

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
			return limitAt(t, "the file has more than the limit of %d keys, values and other tokens", maxTokens)
		}
	}
	return nil
}

func limitAt(t *token.Token, format string, limit int) error {
	return fmt.Errorf("line %d, column %d: %s", t.Position.Line, t.Position.Column, fmt.Sprintf(format, limit))
}
