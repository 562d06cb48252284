package charts_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/reports/charts"
)

// crowded returns a cycle with 12 nodes, in which all faults overlap.
func crowded(faults int) *history.History {
	h := outage()
	h.Expectations.Nodes, h.FaultWindows = 12, nil
	h.Roles = history.Roles{{Name: "api", Count: 3}, {Name: "db", Count: 8}, {Name: strings.Repeat("long-", 12), Count: 1}}
	for i := range faults {
		from := 100*ms + 200*ms*time.Duration(i)/time.Duration(faults)
		w := history.FaultWindow{
			Fault: fmt.Sprintf("fault_of_kind_%02d(for=1s)", i%20), Nodes: []int{i % 12, (i + 1) % 12, (i + 5) % 12}[:1+i%3], Effective: i != 7,
			InjectStarted: from, ActiveFrom: from, HealStarted: from + 220*ms, Healed: from + 221*ms,
		}
		switch i % 5 {
		case 0:
			w.Stopped = w.Nodes
		case 1:
			w.Isolated = w.Nodes
		}
		h.FaultWindows = append(h.FaultWindows, w)
	}
	return h
}

// checkLabels estimates the boxes of texts. The tests in test/suites/browser measure them.
func checkLabels(t *testing.T, c charts.Chart) {
	t.Helper()
	type box struct {
		text           string
		left, right, y float64
	}
	number := func(text string) float64 {
		n, _ := strconv.ParseFloat(text, 64)
		return n
	}
	svg := string(c.SVG())
	labels := regexp.MustCompile(`text-anchor="(\w+)" x="([\d.]+)%" dx="(.*?)" y="(.*?)">(.*?)<`).FindAllStringSubmatch(svg, -1)
	if len(labels) != strings.Count(svg, "<text") {
		t.Fatalf("found only %d labels in %s", len(labels), svg)
	}
	for _, width := range []float64{320, 928} {
		var boxes []box
		for _, m := range labels {
			size := 7 * float64(len([]rune(m[5])))
			left := number(m[2])/100*width + number(m[3]) - size*map[string]float64{"middle": 0.5, "end": 1}[m[1]]
			b := box{m[5], left, left + size, number(m[4])}
			if b.left < -12 || b.right > width+12 { // the margin of the page
				t.Errorf("%v px: %+v leaves the chart", width, b)
			}
			for _, other := range boxes {
				if b.left < other.right && other.left < b.right && b.y < other.y+12 && other.y < b.y+12 {
					t.Errorf("%v px: %+v overlaps %+v", width, b, other)
				}
			}
			boxes = append(boxes, b)
		}
	}
}

func TestCrowdedTimelineNamesEverythingWithoutOverlap(t *testing.T) {
	t.Parallel()
	for _, faults := range []int{20, 200} {
		c := charts.Timeline(crowded(faults))
		checkLabels(t, c)
		want := []string{">api/node0<", ">db/node10<", "…/node11<"}
		for kind := range 20 {
			want = append(want, fmt.Sprintf(">fault_of_kind_%02d", kind))
		}
		for _, label := range want {
			if !strings.Contains(string(c.SVG()), label) {
				t.Errorf("%d faults: no label %s", faults, label)
			}
		}
	}
}

func TestNewBehaviour(t *testing.T) {
	t.Parallel()
	for _, unit := range []time.Duration{ms, time.Second, time.Minute, time.Hour} {
		c := charts.NewBehaviour([]time.Duration{0, 0, 10 * unit, 75 * unit}, 75*unit, 100*unit)
		checkLabels(t, c)
		if data := cells(c); !strings.HasPrefix(c.Finding, "1 of 4 ") || !strings.HasPrefix(data, "0 ms|2\n") || !strings.HasSuffix(data, "|4") {
			t.Errorf("finding %q, data %s", c.Finding, data)
		}
	}
}
