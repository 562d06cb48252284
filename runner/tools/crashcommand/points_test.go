package crashcommand

import (
	"slices"
	"testing"

	"chaosctl/metrics"
)

func TestDistinctCallsComeFirst(t *testing.T) {
	calls := append(slices.Repeat([]Call{{Name: "write", File: "log", isJudged: true}}, 10), Call{Name: "unlink", File: "log", isJudged: true})
	calls[8].address.Nth = 9
	points := slices.DeleteFunc(listPoints(calls), func(c candidate) bool { return c.fault != kill })
	points = distinctFirst(points, calls, []Address{{Nth: 9}})
	var order []int
	for _, p := range points {
		order = append(order, p.call)
	}
	if want := []int{0, 10, 1, 8, 9, 5, 3, 7, 2, 6, 4}; !slices.Equal(order, want) {
		t.Errorf("got %v, want %v", order, want)
	}
}

func TestOnlyRepetitionsMayBeSkipped(t *testing.T) {
	for areRepetitions, want := range map[bool]metrics.Verdict{true: metrics.Pass, false: metrics.Inconclusive} {
		var r Report
		r.Points = []Point{{Verdict: metrics.Pass}}
		r.skip(1, sampleTime, areRepetitions)
		r.conclude()
		if r.Verdict != want {
			t.Errorf("got %v, want %v: %s", r.Verdict, want, r.Summary)
		}
	}
}

func TestRedirectorReplacesWholePaths(t *testing.T) {
	const others = " /src/app2 /old/src/app ~/src/app $X/src/app /src/app.bak"
	got := redirector("/copy", "/src/app", "/alias")("/src/app:/alias/bin --out='/src/app/x' sqlite:////src/app/db" + others)
	if want := "/copy:/copy/bin --out='/copy/x' sqlite:////copy/db" + others; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
