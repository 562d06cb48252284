package cli

import (
	"encoding/json"
	"io"
	"strconv"

	"chaosctl/internal/cli/termtext"
)

// unknown is printed for a missing value.
const unknown = "-"

// newJSONEncoder also escapes DEL and the control characters from U+0080, which encoding/json leaves as they are.
func newJSONEncoder(out io.Writer) *json.Encoder { return json.NewEncoder(termtext.NewJSONWriter(out)) }

func printJSON(out io.Writer, value any) error {
	encoder := newJSONEncoder(out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}

func orDash(text string) string {
	if text == "" {
		return unknown
	}
	return oneLine(text)
}

func formatCount(n *int) string {
	if n == nil {
		return unknown
	}
	return strconv.Itoa(*n)
}

func formatDecimal(f *float64, digits int) string {
	if f == nil {
		return unknown
	}
	return strconv.FormatFloat(*f, 'f', digits, 64)
}
