package known

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/metrics"
	"chaosctl/reports/internal/screen"
)

// Entries returns the lines of YAML that make the new failures known, or none. They have no control characters, and fit the width of
// a screen. An entry gets its title as a note if it still takes one line then.
func Entries(failures []metrics.Failure) []string {
	var lines []string
	for _, f := range failures {
		for _, k := range f.Entries {
			lines = append(lines, entry(k)...)
		}
	}
	if len(lines) == 0 {
		return nil
	}
	advice := []string{"# To accept a failure for now, paste its entry into the description, or into a file for --known."}
	if slices.ContainsFunc(failures, mayNameUnneededFaults) {
		advice = append(advice, "# It matches only after all its faults. Keep those that chaosctl minimize keeps.")
	}
	return slices.Concat(advice, []string{"known:"}, lines)
}

// mayNameUnneededFaults reports whether an entry has several kinds of a long chain.
func mayNameUnneededFaults(f metrics.Failure) bool {
	return f.Excerpt != "" && slices.ContainsFunc(f.Entries, func(k metrics.KnownFailure) bool { return len(k.Faults) > 1 })
}

// entry relies on YAML having all escapes of Go.
func entry(k metrics.KnownFailure) []string {
	fields := "signature: " + strconv.Quote(string(k.Signature))
	if len(k.Faults) > 0 {
		fields += ", faults: " + list(k.Faults)
	}
	for _, note := range []string{", note: " + strconv.Quote(k.Note), ""} {
		if line := "  - {" + fields + note + "}"; len(line) <= screen.Width {
			return []string{line}
		}
	}
	lines := folded("  - signature: ", string(k.Signature))
	if len(k.Faults) > 0 {
		lines = append(lines, "    faults: "+list(k.Faults))
	}
	return lines
}

func list(kinds []string) string {
	words := make([]string, len(kinds))
	for i, kind := range kinds {
		words[i] = kind
		if kind == "" || strings.Trim(kind, "abcdefghijklmnopqrstuvwxyz0123456789_-") != "" { // of a damaged record
			words[i] = strconv.Quote(kind)
		}
	}
	return "[" + strings.Join(words, ", ") + "]"
}

// folded quotes a string after a key. A backslash at the end of a line continues it, preferably between words.
func folded(key, text string) (lines []string) {
	const indent = "      "
	line := key + `"`
	makeRoom := func(length int) {
		if len(line)+length >= screen.Width {
			lines = append(lines, line+`\`)
			line = indent
		}
	}
	for word := range strings.SplitAfterSeq(text, " ") {
		makeRoom(min(len(word), screen.Width/2))
		for _, r := range word {
			quoted := strconv.Quote(string(r))
			escaped := quoted[1 : len(quoted)-1]
			makeRoom(len(escaped))
			if r == ' ' && line == indent { // it would count as indentation
				escaped = `\u0020`
			}
			line += escaped
		}
	}
	return append(lines, line+`"`)
}
