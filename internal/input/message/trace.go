package message

import (
	"slices"
	"strings"
)

var (
	// bareFrame matches a function in the stack of a Go error, which has no arguments, and sourceLine the line after it.
	bareFrame  = pattern(`^(?:[\w.~%-]+/)*([\w%-]+\.[\w.()*\[\]]+)$`)
	sourceLine = pattern(`^\s+\S+\.\w+:\d+(?: \+0x[0-9a-f]+)?\s*$`)
	traceTrim  = pattern(`^goroutine \d+ .*:$|^created by |^panic\(|^Traceback \(|^\s+at \S`)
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
	if len(t.lines) < maxTraceLines {
		t.lines = append(t.lines, line)
	}
	return true
}

// FrameOfPrevious returns the first own function for the message before the stack, or "". It skips a handler that has caught a panic.
func (t *Trace) FrameOfPrevious() string {
	caught := slices.IndexFunc(t.lines, func(line string) bool { return strings.HasPrefix(line, "panic(") })
	return stackAfter(t.lines[caught+1:]).own()
}

// FrameOfNext returns that for the message after it, where Python prints its exception.
func (t *Trace) FrameOfNext() string { return stackBefore(t.lines).own() }
