package assertions

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
)

const (
	maxLine       = 1 << 20
	maxAssertions = 1000 // per node and cycle
	maxBroken     = 100  // beyond those
	maxText       = 200  // bytes of a message or a path
	maxDetails    = 500

	// cgoAssertion is broken by the Go SDK itself in every program that is built without cgo.
	cgoAssertion = "Go application under test compiled with CGO enabled"
)

// report is the value of antithesis_assert in version 1 of the protocol.
type report struct {
	ID        string          `json:"id"`
	Message   string          `json:"message"`
	Type      string          `json:"assert_type"`
	Hit       bool            `json:"hit"` // otherwise the line only declares the assertion
	MustHit   bool            `json:"must_hit"`
	Condition bool            `json:"condition"`
	Details   json.RawMessage `json:"details"`
	Location  struct {
		File string `json:"file"`
		Line int    `json:"begin_line"`
	} `json:"location"`
}

// assertion returns one without a kind if the type is unknown.
func (r *report) assertion() history.Assertion {
	a := history.Assertion{Message: cmp.Or(r.Message, r.ID)}
	switch {
	case r.Type == "always":
		a.Kind, a.Held, a.Broken = history.AssertAlways, r.Hit && r.Condition, r.Hit && !r.Condition
	case r.Type == "sometimes":
		a.Kind, a.Held = history.AssertSometimes, r.Hit && r.Condition
	case r.Type == "reachability" && r.MustHit:
		a.Kind, a.Held = history.AssertReachable, r.Hit
	case r.Type == "reachability":
		a.Kind, a.Broken = history.AssertUnreachable, r.Hit
	}
	if file := r.Location.File; file != "" {
		a.Source = fmt.Sprintf("%s:%d", clip.Tail(file, maxText), r.Location.Line)
	}
	if details := string(r.Details); a.Broken && details != "null" && details != "{}" {
		a.Details = details
	}
	return a
}

// parser is a writer that merges the assertions in JSON lines.
type parser struct {
	redactor  *secret.Redactor
	result    history.NodeAssertions
	positions map[[2]string]int // in the result, by kind and message
	line      []byte            // the first maxLine bytes of the incomplete line
	length    int64             // of that line
}

func (p *parser) Write(text []byte) (int, error) {
	for part := range bytes.Lines(text) {
		p.line, p.length = append(p.line, part[:min(len(part), maxLine-len(p.line))]...), p.length+int64(len(part))
		if part[len(part)-1] == '\n' {
			p.parseLine()
			p.dropIncomplete()
		}
	}
	return len(text), nil
}

// dropIncomplete forgets the line that is being written, or that a kill has cut, and returns its length.
func (p *parser) dropIncomplete() (length int64) {
	length, p.line, p.length = p.length, p.line[:0], 0
	return length
}

func (p *parser) parseLine() {
	if !bytes.Contains(p.line, []byte(`"antithesis_assert"`)) {
		return
	}
	var line struct {
		Assert *report `json:"antithesis_assert"`
	}
	switch err := json.Unmarshal(p.line, &line); {
	case p.length > maxLine:
		p.result.Error = fmt.Sprintf("an assertion is longer than %d MiB: shorten its details", maxLine>>20)
	case err != nil:
		p.result.Error = fmt.Sprintf("an assertion is malformed: %.200s", err.Error())
	case line.Assert != nil && line.Assert.Message != cgoAssertion:
		p.add(line.Assert.assertion())
	}
}

func (p *parser) add(a history.Assertion) {
	a = secret.Fields(p.redactor, a) // a secret that is cut would not be found
	a.Message, a.Details = shorten(a.Message, maxText), shorten(a.Details, maxDetails)
	key, all := [2]string{a.Kind, a.Message}, p.result.Reported
	switch i, isKnown := p.positions[key]; {
	case a.Kind == "":
		p.result.Error = fmt.Sprintf("the assert_type of %q is not always, sometimes or reachability", a.Message)
	case isKnown:
		held := all[i].Held || a.Held
		if a.Broken && !all[i].Broken {
			all[i] = a
		}
		all[i].Held = held
	case len(all) < maxAssertions || a.Broken && len(all) < maxAssertions+maxBroken:
		if p.positions == nil {
			p.positions = map[[2]string]int{}
		}
		p.positions[key], p.result.Reported = len(all), append(all, a)
	}
}

func shorten(text string, limit int) string {
	if len(text) > limit {
		text = text[:limit] + "..."
	}
	return strings.ToValidUTF8(text, "")
}
