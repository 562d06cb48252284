package message

import (
	"slices"
	"strings"
)

var (
	// bareFrame matches a function in the stack of a Go error, which has no arguments, and sourceLine the line after it.
	bareFrame  = pattern(`^(?:[\w.~%-]+/)*([\w%-]+\.[\w.()*\[\]]+)$`)
	sourceLine = pattern(`^\s+\S+\.\w+:\d+(?: \+0x[0-9a-f]+)?\s*$`)
	// phpTrace matches the lines of a stack of PHP, which are not indented.
	phpTrace  = pattern(`^#\d+ (?:/|\{main\}|\[internal function\])|^Stack trace:$|^\[stacktrace\]`)
	traceTrim = pattern(`^goroutine \d+ .*:$|^created by |^panic\(|^Traceback \(|^\s+at \S`)
)

// isGoFrame reports whether a line is a function, with its place in the next one.
func isGoFrame(lines []string, i int) bool {
	isFunction := bareFrame().MatchString(lines[i]) || otherFrame().MatchString(lines[i]) || traceTrim().MatchString(lines[i])
	return isFunction && i+1 < len(lines) && sourceLine().MatchString(lines[i+1])
}

// maxTraceLines bounds the memory for a runaway recursion.
const maxTraceLines = 200

// Trace collects the stack between two messages of a log. The zero value is empty.
type Trace struct{ lines []string }

// Add reports whether a line belongs to the stack.
func (t *Trace) Add(line string) bool {
	line = strings.TrimRight(line, "\r\n")
	if isPHPOrRubyFrame(line) {
		t.keep(line)
		return true
	}
	isSentence := !isIndented(line) && strings.Contains(line, " ") && !strings.HasSuffix(line, ")") && !strings.HasSuffix(line, ":")
	if isSentence { // most lines are, and need no pattern
		return len(t.lines) > 0 && strings.HasPrefix(line, "created by ")
	}
	isInner := isIndented(line) && (len(t.lines) > 0 || sourceLine().MatchString(line) || pythonFrame().MatchString(line))
	isBare := (len(t.lines) > 0 || strings.Contains(line, "/") || strings.HasPrefix(line, "main.")) && bareFrame().MatchString(line)
	if len(t.lines) > 0 && strings.HasPrefix(t.lines[0], "Traceback") { // an exception such as queue.Empty ends it
		isBare = false
	}
	if !isInner && !isBare && !traceTrim().MatchString(line) && !otherFrame().MatchString(line) {
		return false
	}
	t.keep(line)
	return true
}

// isPHPOrRubyFrame reports whether a line is in a stack of PHP or Ruby. In Ruby, a message may follow the innermost frame.
func isPHPOrRubyFrame(line string) bool {
	if strings.HasSuffix(line, "'") {
		return rubyFrame().MatchString(line) && !strings.Contains(line, "': ")
	}
	return strings.IndexAny(line, "#S[") == 0 && phpTrace().MatchString(line)
}

func (t *Trace) keep(line string) {
	if len(t.lines) < maxTraceLines {
		t.lines = append(t.lines, line)
	}
}

// OriginOfPrevious returns the origin of the message before the stack. The message counts too: PHP and Ruby put the innermost frame there,
// and a log in JSON the whole stack.
func (t *Trace) OriginOfPrevious(message string) Origin {
	unescape := strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\t`, "\t", `\"`, `"`, `\/`, "/", `":"`, "\n", `","`, "\n", `"}`, "\n")
	after := slices.DeleteFunc(slices.Clone(t.lines), pythonFrame().MatchString)
	return originOf(append(strings.Split(unescape.Replace(message), "\n"), after...))
}

// OriginOfNext returns that of the message after it, where Python prints its exception.
func (t *Trace) OriginOfNext() Origin { return stackBefore(t.lines).origin() }
