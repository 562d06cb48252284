package cluster

import (
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/message"
)

var (
	problemLine = regexp.MustCompile(`(?i)error|fatal|panic|fail|cannot|can't|unable|denied|refused|invalid|in use|no such|not found`)
	// caretLine follows a line of source code that Node.js or Python quotes.
	caretLine = regexp.MustCompile(`^[\s~]*\^[\s~^]*$`)
	frameLine = regexp.MustCompile(`^\s+(at |File ")|^Traceback \(|^\S+:\d+$`)
)

// maxCauseLines bounds a message that goes on in indented lines, such as a list of missing settings.
const maxCauseLines = 6

// Excerpt ends a message about a program with some of its output: the first line that names a problem, or else the first line, the cause
// of its end, and the last two lines unless they are frames of a stack.
func Excerpt(output []string) string {
	lines := withoutSource(output)
	if len(lines) == 0 {
		return "; it wrote nothing"
	}
	first := slices.IndexFunc(lines, func(line string) bool { return problemLine.MatchString(line) && !frameLine.MatchString(line) })
	from, to := findCause(lines)
	if first < 0 && from < to {
		first = from
	}
	var shown []string
	for i, line := range lines {
		isEnd := i >= len(lines)-2 && !frameLine.MatchString(line)
		switch {
		case i == max(0, first), from <= i && i < to, isEnd:
			shown = append(shown, line)
		case len(shown) > 0 && shown[len(shown)-1] != "...":
			shown = append(shown, "...")
		}
	}
	return ": " + strings.Join(shown, " | ")
}

// withoutSource drops blank lines and quoted source code. The line "throw new Error(`${name} is not set`)" would hide its own message.
func withoutSource(output []string) (kept []string) {
	for i, line := range output {
		followsFrame := i > 0 && frameLine.MatchString(output[i-1])
		hasCaret := i+1 < len(output) && caretLine.MatchString(output[i+1])
		isSource := followsFrame && (hasCaret || strings.HasPrefix(output[i-1], `  File "`) && strings.HasPrefix(line, "    "))
		if !isSource && !caretLine.MatchString(line) && strings.TrimSpace(line) != "" {
			kept = append(kept, line)
		}
	}
	return kept
}

// findCause returns the range of the lines that say why a program has ended. It may be empty.
func findCause(lines []string) (from, to int) {
	cause := message.Last(lines).Message
	for i, line := range slices.Backward(lines) {
		if !problemLine.MatchString(cause) || !strings.Contains(line, cause) {
			continue
		}
		to = i + 1
		for to < min(len(lines), i+maxCauseLines) && strings.HasPrefix(lines[to], " ") && !frameLine.MatchString(lines[to]) {
			to++
		}
		return i, to
	}
	return 0, 0
}
