package known

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports/internal/screen"
)

// Entries returns the lines of YAML that make the new failures known, or none. They have no control characters.
// An entry gets its title as a note if it still takes one line then.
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
	advice := []string{"# To accept a failure for now, paste this into the description, or use --known."}
	if slices.ContainsFunc(failures, mayNameUnneededFaults) {
		advice = append(advice, "# It matches only after all its faults. Keep those that chaosctl minimize keeps.")
	}
	return slices.Concat(advice, []string{"known:"}, lines)
}

// mayNameUnneededFaults reports whether an entry has several kinds of a long chain.
func mayNameUnneededFaults(f metrics.Failure) bool {
	return f.Excerpt != "" && !f.Cause.Shown && slices.ContainsFunc(f.Entries, func(k metrics.KnownFailure) bool { return len(k.Faults) > 1 })
}

// maxEntryWidth exceeds a screen, because scripts pick the entries that take one line. The names of a request and an operation come on top.
const maxEntryWidth = 100

// entry relies on YAML having all escapes of Go.
func entry(k metrics.KnownFailure) []string {
	fields := strings.Join(append([]string{"signature: " + strconv.Quote(string(k.Signature))}, conditions(k)...), ", ")
	if line := "  - {" + fields + ", note: " + strconv.Quote(k.Note) + "}"; len(line) <= screen.Width {
		return []string{line}
	}
	if line := "  - {" + fields + "}"; len(line) <= maxEntryWidth+len(k.Request)+len(k.Operation) {
		return []string{line}
	}
	lines := folded("  - signature: ", string(k.Signature))
	for _, condition := range conditions(k) {
		lines = append(lines, "    "+condition)
	}
	return lines
}

// conditions returns the keys that narrow an entry, with their values.
func conditions(k metrics.KnownFailure) (all []string) {
	if len(k.Faults) > 0 {
		all = append(all, "faults: "+list(k.Faults))
	}
	if k.Disk != "" {
		all = append(all, "disk: "+word(k.Disk))
	}
	if k.Writes != "" {
		all = append(all, "writes: "+word(k.Writes))
	}
	if k.Operation != "" {
		all = append(all, "operation: "+strconv.Quote(k.Operation))
	}
	if k.Request != "" {
		all = append(all, "request: "+strconv.Quote(string(k.Request)))
	}
	if k.Role != "" {
		all = append(all, "role: "+role(k.Role))
	}
	return all
}

// role quotes a name that YAML could take for a number, a boolean or null.
func role(name string) string {
	isSpecial := slices.Contains([]string{"true", "false", "null"}, name) || strings.ContainsAny(name[:1], "0123456789")
	if isSpecial {
		return strconv.Quote(name)
	}
	return word(name)
}

func list(kinds []string) string {
	return "[" + strings.Join(each.Map(kinds, word), ", ") + "]"
}

// word quotes a name that only a damaged record can have.
func word(name string) string {
	if name == "" || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") != "" {
		return strconv.Quote(name)
	}
	return name
}

// Narrower returns the lines of YAML that replace the entries which have accepted several failures, or none.
func Narrower(entries []metrics.KnownSummary) (lines []string) {
	for _, k := range entries {
		for _, narrower := range k.Narrower {
			lines = append(lines, entry(narrower)...)
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return append([]string{"# One known entry accepts several failures. Replace it by those that you mean."}, lines...)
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
	for part := range strings.SplitAfterSeq(text, " ") {
		makeRoom(min(len(part), screen.Width/2))
		for _, r := range part {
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

// Wrap continues each wide entry on a second line, because a terminal would break it within a word.
func Wrap(lines []string) (wrapped []string) {
	const opening = "  - {signature: "
	for _, line := range lines {
		signature, err := strconv.QuotedPrefix(strings.TrimPrefix(line, opening))
		rest, hasConditions := strings.CutPrefix(line, opening+signature+", ")
		if err == nil && hasConditions && len(line) > screen.Width {
			wrapped = append(wrapped, opening+signature+",", "     "+rest)
		} else {
			wrapped = append(wrapped, line)
		}
	}
	return wrapped
}
