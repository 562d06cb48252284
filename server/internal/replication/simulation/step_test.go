//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Step is one line of a history: a client's request to a node, or a fault. Its text is
//
//	[@TIME] NODE VERB [ARGUMENT]
//
// Without a time, it starts when all requests before it are answered.
type Step struct {
	At       time.Duration // since the start; negative if the step waits for those before it
	Node     int
	Verb     Verb
	Argument int // a title, a node or milliseconds
}

// Verb says what a Step does.
type Verb int

// Requests use a title as argument. Their values are unique, so a final state shows which request made it.
const (
	Create  Verb = iota // or replace the memory with a title
	Content             // update
	Tags                // update
	Delete
	Rename // to the next title
	Forget // move to the archive
	Restore
	finishRename  // the second part of Rename
	finishRestore // the second part of Restore

	Crash   // loses changes that are not synced; the node starts again after some milliseconds
	Wipe    // as Crash, and the disk is empty
	Save    // a copy of the disk
	Revert  // as Crash, and the disk has the saved content
	Pause   // for some milliseconds
	Isolate // cuts the node off
	Deafen  // the node receives nothing from another one
	Connect // ends Isolate and Deafen of the node
	Break   // ends the connections of the node
	Clock   // is ahead by some milliseconds; may be negative
	Reject  // the node cannot store memories with a title
	Accept  // ends Reject
	Slow    // messages from the node take some milliseconds more
	Busy    // transactions of the node begin up to some milliseconds later
	Collect // removes expired memories, as nodes do now and then
	Fail    // the next transaction cannot be committed
	Sleep   // for some milliseconds, before the next step
	numVerbs
)

var verbNames = [numVerbs]string{
	Create: "create", Content: "content", Tags: "tags", Delete: "delete", Rename: "rename", Forget: "forget",
	Restore: "restore", finishRename: "finish-rename", finishRestore: "finish-restore", Crash: "crash", Wipe: "wipe", Save: "save", Revert: "revert", Pause: "pause", Isolate: "isolate",
	Deafen: "deafen", Connect: "connect", Break: "break", Clock: "clock", Reject: "reject", Accept: "accept", Slow: "slow", Busy: "busy",
	Collect: "collect", Fail: "fail", Sleep: "sleep",
}

func (v Verb) isRequest() bool { return v < Crash }

func (v Verb) hasTitle() bool { return v.isRequest() || v == Reject }

// String returns the text that ParseHistory reads.
func (s Step) String() string {
	text := fmt.Sprintf("%d %s", s.Node, verbNames[s.Verb])
	if s.At >= 0 {
		text = fmt.Sprintf("@%v %s", s.At, text)
	}
	if s.Verb.hasTitle() {
		return text + " " + titles[s.Argument]
	}
	if s.Argument != 0 {
		text += " " + strconv.Itoa(s.Argument)
	}
	return text
}

var titles = [...]string{"a", "b", "c", "d"}

// ParseHistory reads steps, one per line. It ignores blank lines and text after "#".
func ParseHistory(text string) ([]Step, error) {
	var steps []Step
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		step, err := parseStep(words)
		if err != nil {
			return nil, fmt.Errorf("step %q: %w", strings.TrimSpace(line), err)
		}
		steps = append(steps, step)
	}
	return steps, nil
}

func parseStep(words []string) (s Step, err error) {
	s.At = -1
	if at, timed := strings.CutPrefix(words[0], "@"); timed {
		if s.At, err = time.ParseDuration(at); err != nil {
			return s, err
		}
		words = words[1:]
	}
	if len(words) < 2 || len(words) > 3 {
		return s, fmt.Errorf("must be [@TIME] NODE VERB [ARGUMENT]")
	}
	if s.Node, err = strconv.Atoi(words[0]); err != nil {
		return s, err
	}
	s.Verb = Verb(slices.Index(verbNames[:], words[1]))
	switch {
	case s.Verb < 0:
		return s, fmt.Errorf("unknown verb %q", words[1])
	case len(words) == 2:
	case s.Verb.hasTitle():
		s.Argument = slices.Index(titles[:], words[2])
	default:
		s.Argument, err = strconv.Atoi(words[2])
	}
	return s, err
}
