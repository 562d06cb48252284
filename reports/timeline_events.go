package reports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/reports/timeline"
)

func seconds(o timeline.Offset) float64 { return time.Duration(o).Seconds() }

func duration(e timeline.Event) string {
	d := time.Duration(e.Until - e.At)
	if d >= time.Second {
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%d ms", d.Milliseconds())
}

// describe returns the text of an event without its time, kind and note.
func (p printer) describe(e timeline.Event) string {
	nodes := nodeLabels(e, e.Nodes...)
	ended := time.Duration(e.Until) != history.Never
	switch e.Kind {
	case timeline.Write, timeline.Delete, timeline.Read:
		if e.Namespace != "" {
			nodes += " in " + e.Namespace
		}
		if e.Operation != nil {
			nodes += strings.TrimSuffix(fmt.Sprintf(", operation %d on %s", *e.Operation, e.Key), " on ")
		}
		return fmt.Sprintf("client %d to %s: %s", *e.Client, nodes, p.answer(e))
	case timeline.Reading:
		return fmt.Sprintf("%s (%s)", p.contents(e), e.Stage)
	case timeline.Restart:
		if e.Detail == timeline.BySupervisor {
			return nodes + " was restarted " + e.Detail
		}
		if !ended {
			return fmt.Sprintf("%s never became ready: %s", nodes, e.Detail)
		}
		return fmt.Sprintf("%s was ready after %s", nodes, duration(e))
	case timeline.Fault, timeline.Kill:
		if e.Words != "" {
			return fmt.Sprintf("%s: %s, by %s", nodes, e.Words, e.Fault)
		}
	case timeline.Rejoin:
		return nodes + " can reach the other nodes again"
	case timeline.Stage:
		var counts []string
		for _, outcome := range slices.Sorted(maps.Keys(e.Outcomes)) {
			counts = append(counts, fmt.Sprintf("%d %s", e.Outcomes[outcome], outcome))
		}
		text := fmt.Sprintf("%s took %s", e.Stage, duration(e))
		if len(counts) > 0 {
			text += "; operations: " + strings.Join(counts, ", ")
		}
		return text
	}
	if nodes == "" {
		return e.Detail
	}
	return fmt.Sprintf("%s: %s", nodes, e.Detail)
}

// data returns the request and the answer of an operation in the terms of its workload. JSON has the whole text.
func (p printer) data(e timeline.Event) string {
	const longest = 500
	return p.shorten(printable(failedStep(e)+e.Data), longest)
}

// origin leads from an event to the user's code and traces, as in "in saveOrder at dist/web.js:26, trace 4bf9". It may be empty.
func origin(e timeline.Event) string {
	var parts []string
	if e.Frame != "" {
		parts = append(parts, "in "+e.Frame)
	}
	if e.Location != "" {
		parts = append(parts, "at "+e.Location)
	}
	text := strings.Join(parts, " ")
	if e.TraceID != "" {
		text = strings.TrimPrefix(text+", trace "+e.TraceID, ", ")
	}
	return printable(text)
}

// failedStep names the step at which an operation has failed. It returns "" if the operation has only one step, or has succeeded.
// Without it, a reader would see the first step's request beside the last step's response, and blame the wrong request.
func failedStep(e timeline.Event) string {
	var data struct{ Steps []struct{ Request string } }
	if e.Outcome == history.OK.String() || json.Unmarshal([]byte(e.Data), &data) != nil || len(data.Steps) < 2 {
		return ""
	}
	last := data.Steps[len(data.Steps)-1]
	return strings.TrimSpace(fmt.Sprintf("at step %d %s", len(data.Steps), last.Request)) + ": "
}

// answer describes an operation on a key.
func (p printer) answer(e timeline.Event) string {
	value := ""
	if e.Value != "" || e.Kind == timeline.Read && e.Data == "" {
		value = p.value(e, e.Value) + rowVersion(e.Version) + ", "
	}
	switch {
	case time.Duration(e.Until) == history.Never:
		return value + "no response"
	case e.Outcome != history.OK.String():
		return fmt.Sprintf("%s%s after %s: %s", value, e.Outcome, duration(e), cmp.Or(e.Detail, fmt.Sprintf("status %d", e.Code)))
	case e.Kind == timeline.Read:
		return fmt.Sprintf("%safter %s", value, duration(e))
	case e.Copies > 0:
		copies := "copies"
		if e.Copies == 1 {
			copies = "copy"
		}
		return fmt.Sprintf("%sacknowledged after %s with %d %s", value, duration(e), e.Copies, copies)
	}
	return fmt.Sprintf("%sacknowledged after %s", value, duration(e))
}

// value quotes a short value. Others appear as the start of their hash, which tells them apart better than an excerpt.
func (p printer) value(e timeline.Event, hash string) string {
	const hashLength, digits, longest = 16, 8, 30
	value, isKept := e.Contents[hash]
	switch {
	case isKept && len(value) <= history.MaxShortValue:
		return strconv.Quote(value)
	case isKept:
		return fmt.Sprintf("%.*s (%d bytes)", digits, hash, len(value))
	case hash == "":
		return "nothing"
	case len(hash) >= hashLength && !strings.Contains(hash, "="):
		return hash[:digits]
	}
	return p.shorten(hash, longest)
}

// shorten returns at most n characters of a text.
func (p printer) shorten(text string, n int) string {
	ellipsis := p.ascii("…", "...")
	if runes := []rune(text); len(runes) > n {
		return string(runes[:n-len([]rune(ellipsis))]) + ellipsis
	}
	return text
}

// contents groups nodes that show the same.
func (p printer) contents(e timeline.Event) string {
	var contents []string
	nodes := map[string][]string{}
	for _, s := range e.Shown {
		text := p.content(e, s)
		if nodes[text] == nil {
			contents = append(contents, text)
		}
		nodes[text] = append(nodes[text], s.Node)
	}
	for i, text := range contents {
		contents[i] = nodeLabels(e, nodes[text]...) + ": " + text
	}
	return strings.Join(contents, "; ")
}

// lastPart returns the cause of an error, which its other parts wrap. A response in JSON is one part, despite its colons.
func lastPart(text string) string {
	beforeJSON, _, _ := strings.Cut(text, "{")
	if i := strings.LastIndex(beforeJSON, ": "); i >= 0 {
		return text[i+len(": "):]
	}
	return text
}

// content describes what a node shows.
func (p printer) content(e timeline.Event, s timeline.Shown) string {
	text := "nothing"
	switch {
	case s.Error != "":
		text = "not read: " + lastPart(s.Error)
	case s.Rows != nil:
		text = fmt.Sprintf("%d rows", *s.Rows)
	case len(s.Values) > 0:
		values := make([]string, len(s.Values))
		for i, v := range s.Values {
			values[i] = p.value(e, v) + rowVersion(s.Version)
		}
		text = strings.Join(values, " and ")
	}
	if s.Namespace != "" {
		text += " in " + s.Namespace
	}
	return text
}

// note names the node that a note is about, and its value, if other nodes show something else.
func (p printer) note(e timeline.Event) string {
	i := slices.IndexFunc(e.Shown, func(s timeline.Shown) bool { return s.Decisive })
	if i < 0 || !slices.ContainsFunc(e.Shown, func(s timeline.Shown) bool { return p.content(e, s) != p.content(e, e.Shown[i]) }) {
		return e.Note
	}
	return fmt.Sprintf("%s has %s: %s", nodeLabels(e, e.Shown[i].Node), p.content(e, e.Shown[i]), e.Note)
}

func rowVersion(version int64) string {
	if version == 0 {
		return ""
	}
	return fmt.Sprintf(" (version %d)", version)
}

func nodeLabels(e timeline.Event, nodes ...string) string {
	labels := each.Map(nodes, func(node string) string { return cmp.Or(e.Labels[node], node) })
	return strings.Join(labels, ", ")
}
