package message

import (
	"slices"
	"strings"
	"unicode"
)

// Crash is the account that a log gives of a failure.
type Crash struct {
	Message string
	Frame   string // the innermost function of the program itself; for Rust without a backtrace, its file
	Former  string // the line of a stack that stands for the message in the alias of the crash, if any

	FormerFrame string // the function of a library that stands for Frame in that alias, if any
}

var (
	panicLine  = pattern(`^panic: |^fatal error: |panicked at |^terminate called `)
	rustPanic  = pattern(`panicked at (?:'(.*)', )?(?:\S*/)?(\S+\.rs):\d+`)
	javaThread = pattern(`^Exception in thread "[^"]*" |^Caused by: `)
	cAssertion = pattern(`:\d+: (?:[^(]* )?([\w:~]+)(?:\(.*\)[ \w]*)?: (Assertion .* failed)`)
	recovered  = pattern(` \[recovered[^\]]*\]$`)
)

// At returns the crash that one line of a log reports. The lines around it may hold its stack.
func At(lines []string, i int) Crash {
	text := parseEntry(lines[i]).text
	next := ""
	if i+1 < len(lines) {
		next = OneLine(lines[i+1])
	}
	if m := rustPanic().FindStringSubmatch(text); m != nil {
		if m[1] != "" { // before Rust 1.73
			next = m[1]
		}
		return Crash{Message: "panic: " + next, Frame: m[2]}
	}
	if m := cAssertion().FindStringSubmatch(text); m != nil {
		return Crash{Message: m[2], Frame: m[1]}
	}
	if what, isException := strings.CutPrefix(next, "what(): "); isException {
		text += ": " + what
	}
	text = recovered().ReplaceAllString(javaThread().ReplaceAllString(text, ""), "")
	frames := stackBefore(lines[:i])
	if frames.aliasFrame() == "" {
		frames = stackAfter(lines[i+1:])
	}
	crash := Crash{Message: text, Frame: frames.own().name}
	if alias := frames.aliasFrame(); alias != crash.Frame {
		crash.FormerFrame = alias
	}
	return crash
}

var (
	problem = pattern(`(?i)error|exception|fatal|panic|fail|cannot|can't|could not|unable|denied|invalid|corrupt|no such|\bnot\b|unclean|refusing`)
	// routine matches the lines of a start or an end, unless they name a problem.
	routine = pattern(`(?i)^(?:\S+ ){0,2}(?:listening|serving|starting|started|ready to|loaded)\b|^ready\b|` +
		`^(?:\S+ ){0,2}(?:exiting|shutting down|shut down|shutdown|stopping|stopped|aborted|aborting|bye|goodbye)(?: \S+){0,3}\W*$`)
	// noise matches access logs, clients that went away, and the trimmings of runtimes.
	noise = pattern(`HTTP/\d\.\d"|^(?:GET|PUT|POST|DELETE) /\S*(?: \d+)?$|^(?:BrokenPipe|ConnectionReset)Error|^Traceback \(|` +
		`^Exception occurred during|^During handling of|^exit status \d|^Node\.js v|^(?i:hint|usage):`)
	peers = pattern(`(?i)quorum|majority|no leader|connection (?:refused|reset)|unreachable|no route to|` +
		`(?:reach|connect(?:ion)? to|wait(?:ing)? for|lost|no) (?:\w+ ){0,2}(?:peer|leader|primary|member|cluster)|publish (?:error|local member)`)
)

// IsAboutPeers reports whether a message says that a node misses other nodes.
func IsAboutPeers(text string) bool { return peers().MatchString(text) }

const (
	lastEntries = 10 // earlier lines have nothing to do with the end of a process
	maxTrailer  = 3  // lines of advice or cleanup that may follow an error
)

// Last returns why a process ended or hangs, from the end of its output. It is empty if the output does not say.
func Last(lines []string) Crash {
	crash := lastEntry(withoutFooters(lines), true)
	if crash.Message == "" {
		crash = lastEntry(lines, true)
	}
	if alias := lastEntry(lines, false); alias.Message != crash.Message {
		crash.Former = alias.Message
	}
	return crash
}

// footer matches lines that are the same for every error. Examples are links to a manual, and the lines that make and npm print after
// a command has failed.
var footer = pattern(`^(?i:for more (?:information|details)|see|visit)\b.* https?://|` +
	`^g?make(?:\[\d+\])?: \*\*\* .*Error \d+$|^npm (?:error|ERR!)|^error Command failed with exit code|ELIFECYCLE|^error: script ".*" exited with`)

// withoutFooters returns the lines without their footers. SQLAlchemy quotes the failed statement before its footer. That statement is
// removed too, because text such as "NOT NULL" looks like an error.
func withoutFooters(lines []string) (kept []string) {
	statement := -1 // the index in kept of the last quoted statement
	for _, line := range lines {
		switch {
		case strings.HasPrefix(line, "[SQL: "):
			statement = len(kept)
			kept = append(kept, line)
		case strings.HasPrefix(line, "(Background on this error at: "):
			if statement >= 0 {
				kept = kept[:statement]
			}
			statement = -1
		case !footer().MatchString(line):
			kept = append(kept, line)
		}
	}
	return kept
}

func lastEntry(lines []string, skipsFrames bool) Crash {
	if i := slices.IndexFunc(lines, panicLine().MatchString); i >= 0 {
		return At(lines, i)
	}
	var last Crash
	remaining := lastEntries
	for i := len(lines) - 1; i >= 0 && remaining > 0; i-- {
		isOfStack := isGoFrame(lines, i) || strings.HasPrefix(lines[i], "goroutine ")
		if skipsFrames && isOfStack || isIndented(lines[i]) || !strings.ContainsFunc(lines[i], unicode.IsLetter) {
			continue
		}
		remaining--
		e := parseEntry(lines[i])
		switch {
		case !e.isTelling(), last.Message != "" && IsAboutPeers(e.text):
		case e.isProblem():
			return At(lines, i)
		case last.Message == "":
			last = At(lines, i)
			remaining = maxTrailer
		}
	}
	return last
}

func (e entry) isTelling() bool {
	isMinor := slices.Contains([]string{"trace", "debug", "info", "notice", "note", "log", "warn", "warning", "d", "i", "n", "w"}, e.level)
	return !isMinor && !noise().MatchString(e.text) && (e.isProblem() || !routine().MatchString(e.text))
}

// isProblem is for entries whose level is not minor.
func (e entry) isProblem() bool { return e.level != "" || problem().MatchString(e.text) }

func isIndented(line string) bool {
	return strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t")
}
