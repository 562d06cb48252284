package reports_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/timeline"
)

// longTimeline has 60 writes of one key, a fault, and a reading that lacks the key.
func longTimeline() timeline.Timeline {
	at := func(n int) timeline.Offset { return timeline.Offset(time.Duration(n) * time.Millisecond) }
	l := timeline.Timeline{
		Campaign: "nightly", Cycle: 3, Schedule: "kill", Seed: "5f3a", Verdict: metrics.Fail, Checker: "monotonic_reads", Key: "c3-k1",
		Findings: []metrics.Finding{{
			Checker: "monotonic_reads", Verdict: metrics.Fail, Gating: true, Reason: "2 writes disappeared\x1b[2J", Keys: []string{"c3-k1", "c3-k2"},
			Numbers: map[string]float64{"keys": 2},
		}},
		OtherKeys: []string{"c3-k2"},
	}
	for i := range 60 {
		l.Events = append(l.Events, timeline.Event{
			At: at(10 * i), Until: at(10*i + 5), Kind: timeline.Write, Nodes: []string{"node0"}, Client: new(i % 8),
			Value: strings.Repeat(fmt.Sprintf("%02x", i), 16), Outcome: "ok", Code: 201, Copies: 2,
		})
	}
	l.Events[20] = timeline.Event{At: at(200), Until: at(201), Kind: timeline.Kill, Nodes: []string{"node0"}, Detail: "kill(node=any)"}
	l.Events[40] = timeline.Event{
		At: at(400), Until: at(401), Kind: timeline.Reading, Nodes: []string{"node0", "node1"}, Stage: "final", Decisive: true, Note: "it is gone",
		Shown: []timeline.Shown{{Node: "node0"}, {Node: "node1", Error: strings.Repeat("refused ", 30)}},
	}
	return l
}

func TestPrintTimeline(t *testing.T) {
	for name, style := range map[string]reports.TimelineStyle{
		"timeline":       {Lines: 30, Command: "chaosctl show runs/nightly --fault kill --cycle 3"},
		"timeline_ascii": {Lines: 20, Command: "chaosctl show runs/nightly --fault kill --cycle 3", Style: reports.Style{ASCII: true}},
		"timeline_color": {Lines: 20, Style: reports.Style{Color: true}},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			if err := reports.PrintTimeline(&out, longTimeline(), style); err != nil {
				t.Fatal(err)
			}
			golden(t, name+".txt", out.Bytes())
			lines := strings.Split(strings.TrimSpace(out.String()), "\n")
			if len(lines) > style.Lines+2 {
				t.Errorf("%d lines, want about %d", len(lines), style.Lines)
			}
			for _, line := range lines {
				if len([]rune(line)) > 120 {
					t.Errorf("%d columns: %s", len([]rune(line)), line)
				}
			}
		})
	}
}

// TestPrintTimelineInFull prints every event if the number of lines has no limit.
func TestPrintTimelineInFull(t *testing.T) {
	var out bytes.Buffer
	if err := reports.PrintTimeline(&out, longTimeline(), reports.TimelineStyle{}); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), "  write    client "); got != 58 {
		t.Errorf("%d writes, want 58:\n%s", got, &out)
	}
	if err := reports.PrintTimeline(failingWriter{}, longTimeline(), reports.TimelineStyle{}); !errors.Is(err, errFull) {
		t.Errorf("got %v", err)
	}
}

func TestStoryLeadsToTheStatementTheLineAndTheTrace(t *testing.T) {
	events := []timeline.Event{
		{Kind: timeline.Request, Detail: "web → db: UPDATE t", Statement: "UPDATE t SET " + strings.Repeat("a = ?, ", 40) + "\x1b[2J z = ?", IsHit: true, TraceID: "4bf9"},
		{Kind: timeline.Output, Detail: strings.Repeat("gone ", 80), Frame: "save", Location: "dist/\x1b[2Jweb.js:26", TraceID: "77aa"},
	}
	var text strings.Builder
	if err := reports.PrintTimeline(&text, timeline.Timeline{Events: events}, reports.TimelineStyle{}); err != nil {
		t.Fatal(err)
	}
	for _, got := range []string{text.String(), fmt.Sprint(reports.EventLines(events, 10))} {
		for _, want := range []string{"z = ?", "trace 4bf9", "in save at dist/", "web.js:26, trace 77aa"} {
			if !strings.Contains(got, want) || strings.Contains(got, "\x1b") {
				t.Errorf("want %q and no escape in\n%s", want, got)
			}
		}
	}
}
