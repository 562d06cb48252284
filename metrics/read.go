package metrics

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/storedfile"
)

// TruncatedError reports that the last line of a file of records is incomplete.
type TruncatedError struct {
	Line int // from 1
}

func (t *TruncatedError) Error() string {
	return fmt.Sprintf("line %d is incomplete: remove it; the lines before it are complete", t.Line)
}

// LineError reports a line that is not a record.
type LineError struct {
	Line int // from 1
	Err  error
}

func (l *LineError) Error() string { return fmt.Sprintf("line %d is not a record: %v", l.Line, l.Err) }

func (l *LineError) Unwrap() error { return l.Err }

// ReadRecords reads JSON lines. It also reads older formats, and the records of a harness whose row counts are strings. It
// ignores unknown keys and empty lines. With a *TruncatedError or a *LineError it returns the records of the lines
// before.
func ReadRecords(in io.Reader) ([]Record, error) {
	lines := bufio.NewReader(in)
	records := []Record{}
	for number := 1; ; number++ {
		line, err := bounded.Line(lines, bounded.MaxRecord)
		last := errors.Is(err, io.EOF)
		if err != nil && !last {
			return records, fmt.Errorf("read line %d: %w", number, err)
		}
		if number == 1 {
			line = bytes.TrimPrefix(line, []byte("\ufeff"))
		}
		if text := bytes.TrimSpace(line); len(text) > 0 {
			r, err := decodeRecord(text)
			switch {
			case err != nil && last && !errors.Is(err, ErrSchema):
				return records, &TruncatedError{Line: number}
			case err != nil:
				return records, &LineError{Line: number, Err: err}
			}
			records = append(records, r)
		}
		if last {
			return records, nil
		}
	}
}

func decodeRecord(line []byte) (Record, error) {
	if line[0] != '{' {
		return Record{}, errors.New("it is not a JSON object")
	}
	var r struct {
		Record
		CountNode0 rowCount `json:"count_node0"`
		CountNode1 rowCount `json:"count_node1"`
		CountNode2 rowCount `json:"count_node2"`
	}
	migrated, err := storedfile.Record(line)
	if err != nil {
		return Record{}, err
	}
	if err := json.Unmarshal(migrated, &r); err != nil {
		return Record{}, err
	}
	if err := CheckKeys(line); err != nil {
		return Record{}, err
	}
	r.Record.CountNode0, r.Record.CountNode1, r.Record.CountNode2 = r.CountNode0.n, r.CountNode1.n, r.CountNode2.n
	return r.Record, nil
}

// rowCount is a number of rows, or nil if it is unknown.
type rowCount struct{ n *int }

// UnmarshalJSON accepts numbers and numeric strings. Everything else, such as "ERR", is unknown.
func (c *rowCount) UnmarshalJSON(text []byte) error {
	var digits string
	if err := json.Unmarshal(text, &digits); err != nil {
		digits = string(text)
	}
	if n, err := strconv.Atoi(strings.TrimSpace(digits)); err == nil && n >= 0 {
		c.n = &n
	}
	return nil
}
