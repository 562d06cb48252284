package history

import (
	"bytes"
	"errors"
	"strconv"

	"chaosctl/internal/input/storedfile"
)

// schema names the kind of file, which docs/contributing/architecture.md describes.
const schema = storedfile.HistorySchema

// Errors of Decode.
var (
	ErrTruncated = errors.New("the history is truncated: run the cycle again")
	ErrSchema    = storedfile.ErrUnsupported
	ErrCorrupt   = errors.New("the file is damaged or not a history")
)

// fileHeader is the first line of a file: everything but operations and observations.
type fileHeader struct {
	fileFormat
	Info CycleInfo `json:"info"`
	History
	Operations   int `json:"operations"`   // number in the chunks
	Observations int `json:"observations"` // number in the chunks
}

// fileFormat is the part of the header that every format has.
type fileFormat struct {
	Schema    string `json:"schema"`
	Format    int    `json:"format"`
	WrittenBy string `json:"written_by"` // the build
}

// fileChunk is a line after the header. Texts, rows and lists are numbered through all chunks, and a chunk
// may refer to those of earlier chunks.
type fileChunk struct {
	Texts        []string            `json:"texts,omitempty"` // numbered from 1; text 0 is empty
	RawTexts     map[int][]byte      `json:"raw,omitempty"`   // texts that are not UTF-8, by position in Texts
	Rows         *rowColumns         `json:"rows,omitempty"`  // distinct rows, numbered from 0
	Lists        []integers          `json:"lists,omitempty"` // distinct lists of rows, numbered from 1; list 0 is empty
	Operations   *operationColumns   `json:"operations,omitempty"`
	Observations *observationColumns `json:"observations,omitempty"`
}

// column holds one field of many records: the first value, then the difference from each value to the
// next. Trailing zeros are left out.
type column = integers

// integers has its own decoder because reflection would dominate the time to read a history.
type integers []int64

// UnmarshalJSON reads an array of integers, or null.
func (c *integers) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	if len(text) < 2 || text[0] != '[' || text[len(text)-1] != ']' {
		return corrupt("expected an array of integers")
	}
	text = bytes.TrimSpace(text[1 : len(text)-1])
	if len(text) == 0 {
		*c = nil
		return nil
	}
	numbers := make(integers, 0, 1+bytes.Count(text, []byte{','}))
	for more := true; more; {
		var digits []byte
		digits, text, more = bytes.Cut(text, []byte{','})
		number, err := strconv.ParseInt(string(bytes.TrimSpace(digits)), 10, 64)
		if err != nil {
			return corrupt("%.20q is not an integer", digits)
		}
		numbers = append(numbers, number)
	}
	*c = numbers
	return nil
}

// rowColumns holds rows. All fields but the version are numbers of texts.
type rowColumns struct {
	N       int    `json:"n"`
	Key     column `json:"key,omitempty"`
	ID      column `json:"id,omitempty"`
	Hash    column `json:"hash,omitempty"`
	Version column `json:"version,omitempty"`
}

// operationColumns holds operations. Times are nanoseconds; Sent and Returned count from Invoked.
type operationColumns struct {
	N            int    `json:"n"`
	Index        column `json:"i,omitempty"`
	Process      column `json:"p,omitempty"`
	Node         column `json:"node,omitempty"`
	Kind         column `json:"kind,omitempty"`     // 0 write, 1 delete, 2 read
	Namespace    column `json:"ns,omitempty"`       // text
	Key          column `json:"key,omitempty"`      // text
	Hash         column `json:"hash,omitempty"`     // text
	Expected     column `json:"expected,omitempty"` // text
	Scheduled    column `json:"scheduled,omitempty"`
	Invoked      column `json:"invoked,omitempty"`
	Sent         column `json:"sent,omitempty"`
	Returned     column `json:"returned,omitempty"`
	Outcome      column `json:"outcome,omitempty"`        // 0 unknown, 1 ok, 2 fail
	QuorumNotMet column `json:"quorum_not_met,omitempty"` // 0 or 1
	NotFound     column `json:"not_found,omitempty"`      // 0 or 1
	Mismatch     column `json:"mismatch,omitempty"`       // 0 or 1
	Code         column `json:"code,omitempty"`
	ID           column `json:"id,omitempty"` // text
	Acks         column `json:"acks,omitempty"`
	Error        column `json:"error,omitempty"`  // text
	Probe        column `json:"probe,omitempty"`  // 0 or 1
	Data         column `json:"data,omitempty"`   // text
	Routed       column `json:"routed,omitempty"` // 0 or 1
	Version      column `json:"version,omitempty"`
}

// observationColumns holds observations. Times are nanoseconds; Ended counts from Began.
type observationColumns struct {
	N         int    `json:"n"`
	Node      column `json:"node,omitempty"`
	Stage     column `json:"stage,omitempty"` // text
	Namespace column `json:"ns,omitempty"`    // text
	Began     column `json:"began,omitempty"`
	Ended     column `json:"ended,omitempty"`
	List      column `json:"list,omitempty"`
	Pages     column `json:"pages,omitempty"`
	PageSize  column `json:"page_size,omitempty"`
	Error     column `json:"error,omitempty"`  // text
	Routed    column `json:"routed,omitempty"` // 0 or 1
}

// newColumn encodes n values.
func newColumn(n int, value func(i int) int64) column {
	c := make(column, n)
	used, previous := 0, int64(0)
	for i := range n {
		v := value(i)
		if c[i] = v - previous; c[i] != 0 {
			used = i + 1
		}
		previous = v
	}
	return c[:used:used]
}

// columnReader decodes the values of a column one by one.
type columnReader struct {
	rest  column
	value int64
}

func (c column) reader() *columnReader { return &columnReader{rest: c} }

func (r *columnReader) next() int64 {
	if len(r.rest) > 0 {
		r.value += r.rest[0]
		r.rest = r.rest[1:]
	}
	return r.value
}

func boolToInt(b bool) int64 {
	if b {
		return 1
	}
	return 0
}
