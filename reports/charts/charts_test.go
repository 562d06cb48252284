package charts_test

import (
	"encoding/xml"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports/charts"
)

const ms = time.Millisecond

// outage returns a cycle with a write every 10 ms. Those that end between 100 ms and 300 ms are not acknowledged, because a
// fault stops node 0.
func outage() *history.History {
	h := &history.History{
		Expectations: history.Expectations{Nodes: 2, Quorum: 2},
		FaultWindows: []history.FaultWindow{{
			ID: "f-1", Fault: "pause(<node>)", Nodes: []int{0}, Stopped: []int{0}, Effective: true,
			InjectStarted: 100 * ms, ActiveFrom: 101 * ms, HealStarted: 298 * ms, Healed: 300 * ms,
		}},
		Stages: []history.StageInterval{{Name: "load", Ended: 500 * ms}},
	}
	for i := range 49 {
		at := time.Duration(i) * 10 * ms
		op := history.Operation{Index: i, Key: string(rune('a' + i)), Invoked: at, Sent: at, Returned: at + 5*ms, Outcome: history.OK}
		if at >= 100*ms && at < 300*ms {
			op.Outcome = history.Unknown
		}
		h.Operations = append(h.Operations, op)
	}
	return h
}

func cells(c charts.Chart) string {
	var all []string
	for _, table := range c.Tables {
		for _, row := range table.Rows {
			all = append(all, strings.Join(row, "|"))
		}
	}
	return strings.Join(all, "\n")
}

func TestTimelineShowsTheOutage(t *testing.T) {
	t.Parallel()
	c := charts.Timeline(outage())
	if want := "After the fault, no write was acknowledged for 205 ms. Before it, the longest gap was 5 ms."; c.Finding != want {
		t.Errorf("finding %q, want %q", c.Finding, want)
	}
	if !strings.Contains(string(c.SVG()), ">away 205 ms<") {
		t.Error("the chart does not name the outage")
	}
	for _, want := range []string{"service|no write acknowledged|100 ms|305 ms|205 ms", "node0|stopped|101 ms|298 ms|197 ms"} {
		if !strings.Contains(cells(c), want) {
			t.Errorf("the data lack %q:\n%s", want, cells(c))
		}
	}
}

func TestOutage(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(h *history.History)
		want   time.Duration
		known  bool
	}{
		"during the fault": {func(*history.History) {}, 205 * ms, true},
		"no effect":        {func(h *history.History) { h.FaultWindows[0].Effective = false }, 0, false},
		"never acknowledged again": {func(h *history.History) {
			for i := range h.Operations {
				if h.Operations[i].Invoked >= 100*ms {
					h.Operations[i].Outcome = history.Refused
				}
			}
		}, 385 * ms, true},
		"a pause between two rounds is no outage": {func(h *history.History) {
			h.Operations = append(h.Operations[:10], h.Operations[30:]...)
			h.Stages = []history.StageInterval{{Name: "load", Ended: 100 * ms}, {Name: "load", Began: 295 * ms, Ended: 500 * ms}}
		}, 5 * ms, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := outage()
			test.change(h)
			longest := metrics.LongestOutage(h)
			got, known := time.Duration(0), longest != nil
			if known {
				got = time.Duration(longest.MS * float64(ms))
			}
			if got != test.want || known != test.known {
				t.Errorf("outage %v, %v, want %v, %v", got, known, test.want, test.known)
			}
		})
	}
}

func TestWritesAroundTheFault(t *testing.T) {
	t.Parallel()
	var around charts.AroundFault
	for range 3 {
		around.Add(outage())
	}
	c := around.Chart()
	if want := "Before the fault, 100 % of writes were acknowledged. The share fell to 0 %"; !strings.HasPrefix(c.Finding, want) || !strings.HasSuffix(c.Finding, "Writes of 3 cycles.") {
		t.Errorf("finding %q, want %q and the number of cycles", c.Finding, want)
	}
}

func TestOutcomesNeverRoundUpToAll(t *testing.T) {
	t.Parallel()
	c := charts.Outcomes(map[history.Phase]charts.OutcomeCount{history.DuringFault: {OK: 99_999, Total: 100_000}})
	if strings.Contains(c.Finding, "100 %") || !strings.Contains(c.Finding, "99.9 %") {
		t.Errorf("finding %q, want 99.9 %%", c.Finding)
	}
}

func TestVerdictsShowTheWorstOfManyCycles(t *testing.T) {
	t.Parallel()
	verdicts := make([]metrics.Verdict, 10_000)
	for i := range verdicts {
		verdicts[i] = metrics.Pass
	}
	verdicts[5000] = metrics.Fail
	c := charts.Verdicts([]charts.FaultCycles{{Name: "kill", Verdicts: verdicts}})
	if n := strings.Count(string(c.SVG()), `class="bad"`); n != 1 {
		t.Errorf("%d bars are red, want 1", n)
	}
	if want := "kill|9999|1|0|0|5001"; cells(c) != want {
		t.Errorf("data %q, want %q", cells(c), want)
	}
}

func TestRangesCountWhatNeverHappened(t *testing.T) {
	t.Parallel()
	c := charts.Ranges("Time until all nodes agreed", "needed", []charts.Range{{Name: "kill", Values: []time.Duration{3 * ms, ms, 2 * ms}, Never: 2}})
	if want := "The slowest cycle needed 3 ms, with kill. In 2 cycles it never happened."; c.Finding != want {
		t.Errorf("finding %q, want %q", c.Finding, want)
	}
}

func TestConvergence(t *testing.T) {
	t.Parallel()
	h := outage()
	for node, keys := range []int{49, 5} {
		o := history.Observation{Node: node, Stage: history.AtFinal, Began: 600 * ms, Ended: 610 * ms}
		for _, op := range h.Operations[:keys] {
			o.Rows = append(o.Rows, history.Row{Key: op.Key})
		}
		h.Observations = append(h.Observations, o)
	}
	if got, want := charts.Convergence(h).Finding, "1 of 2 nodes showed all 29 required keys at the end."; got != want {
		t.Errorf("finding %q, want %q", got, want)
	}
}

// TestChartsWithoutData checks that empty histories give a sentence and no chart.
func TestChartsWithoutData(t *testing.T) {
	t.Parallel()
	empty := &history.History{Expectations: history.Expectations{Nodes: 3}}
	var around charts.AroundFault
	around.Add(empty)
	for _, c := range []charts.Chart{charts.Timeline(empty), charts.Convergence(empty), around.Chart(), charts.Ranges("", "", nil)} {
		if !c.IsEmpty() || c.Finding == "" {
			t.Errorf("%s: empty %v, finding %q", c.Title, c.IsEmpty(), c.Finding)
		}
	}
}

func TestDocumentIsXML(t *testing.T) {
	t.Parallel()
	document := string(charts.Timeline(outage()).Document())
	for decoder := xml.NewDecoder(strings.NewReader(document)); ; {
		if _, err := decoder.Token(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}
	if strings.Contains(document, "<node>") {
		t.Error("the name of the fault is not escaped")
	}
}

// TestTextContrast checks the colours of texts in both colour schemes against WCAG 2.2 AA.
func TestTextContrast(t *testing.T) {
	t.Parallel()
	variable := regexp.MustCompile(`--([a-z-]+): (#[0-9a-f]{3,6});`)
	for i, scheme := range strings.Split(charts.Style, ":root {")[1:] {
		colours := map[string]string{}
		for _, match := range variable.FindAllStringSubmatch(scheme, -1) {
			colours[match[1]] = match[2]
		}
		for _, pair := range [][2]string{
			{"text", "paper"}, {"muted", "paper"}, {"text", "up"}, {"text", "affected"}, {"on-mark", "ok"}, {"on-mark", "warn"}, {"on-mark", "bad"},
		} {
			if ratio := contrast(t, colours[pair[0]], colours[pair[1]]); ratio < 4.5 {
				t.Errorf("scheme %d: %s on %s has a contrast of %.2f, less than 4.5", i, pair[0], pair[1], ratio)
			}
		}
	}
}

func TestChartOfTheDocumentationIsCurrent(t *testing.T) {
	t.Parallel()
	file, err := os.Open(filepath.Join("testdata", "partition.hist.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	_, h, err := history.Decode(file)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := os.ReadFile(filepath.Join("..", "..", "docs", "timeline.svg"))
	if err != nil {
		t.Fatal(err)
	}
	if string(stored) != string(charts.Timeline(&h).Document()) {
		t.Error("docs/timeline.svg is outdated: run make charts")
	}
}
