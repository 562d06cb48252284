package minimize

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults/fault"
)

func kindsOf(c Case) string {
	var kinds []string
	for _, f := range c.Faults() {
		kinds = append(kinds, f.Spec.Name)
	}
	return strings.Join(kinds, " ")
}

func TestIsolateHalvesARound(t *testing.T) {
	t.Parallel()
	const faults, trials = 16, 5
	round := parse(t, "latency")
	round.Rounds[0].Faults = slices.Repeat(round.Rounds[0].Faults, faults)
	round.Rounds[0].Starts = slices.Repeat(round.Rounds[0].Starts, faults)
	round = round.Replacing(func(position int, f fault.Fault) fault.Fault {
		f.Duration = time.Duration(position+1) * time.Second
		return f
	})
	for _, guilty := range round.Faults() {
		isGuilty := func(f fault.Fault) bool { return f.Duration == guilty.Duration }
		tried := 0
		got, isShown, err := Isolate(round, Options{Try: func(c Case, _ Limits) (Trial, error) {
			tried++
			if slices.ContainsFunc(c.Faults(), isGuilty) {
				return Trial{Case: c, Cycles: 1, Failed: 1}, nil
			}
			return Trial{Case: c, Cycles: 1}, nil
		}})
		if err != nil || !isShown || tried > trials || len(got.Faults()) != 1 || !isGuilty(got.Faults()[0]) {
			t.Errorf("for %v, %d trials found %v: %v", guilty.Duration, tried, got, err)
		}
	}
}

func TestIsolateKeepsFaultsThatNeedEachOther(t *testing.T) {
	t.Parallel()
	needsBoth := func(c Case) bool {
		return strings.Contains(kindsOf(c), "pause") && strings.Contains(kindsOf(c), "kill")
	}
	got, isShown, err := Isolate(parse(t, fourFaults), simulate(t, 1, 100, certainIf(needsBoth)))
	if err != nil || !isShown || kindsOf(*got) != "pause kill" {
		t.Errorf("got %v, shown: %v, %v", got, isShown, err)
	}
	if got, isShown, _ := Isolate(parse(t, fourFaults), simulate(t, 1, 100, func(Case) float64 { return 0 })); got != nil || isShown {
		t.Errorf("a failure that never recurs has the cause %v", got)
	}
}

func TestSoftenEndsAtTheMildestFaultThatFails(t *testing.T) {
	t.Parallel()
	for want, harmful := range map[string][]string{
		`[]`: {"power_cut"}, `["kill"]`: {"power_cut", "kill"}, `["kill" "stop"]`: {"power_cut", "kill", "stop"}, `[""]`: {"power_cut", ""},
	} {
		failed, isMildest, err := Soften(parse(t, "power_cut"), true, simulate(t, 1, 100, certainIf(func(c Case) bool {
			return slices.Contains(harmful, kindsOf(c))
		})))
		var got []string
		for _, c := range failed {
			got = append(got, kindsOf(c))
			if len(c.Faults()) > 0 && !strings.Contains(c.Key(), "node=primary") {
				t.Errorf("%v hits another node", c)
			}
		}
		if fmt.Sprintf("%q", got) != want || !isMildest || err != nil {
			t.Errorf("got %q, want %s: %v", got, want, err)
		}
	}
}

func TestMilderFaultKeepsItsRequest(t *testing.T) {
	t.Parallel()
	const aim = `(node=0,request="SET a,node=1",nth=2,peers=1)`
	failed, _, _ := Soften(parse(t, "kill"+aim), true, simulate(t, 1, 100, certainIf(func(c Case) bool { return len(c.Faults()) > 0 })))
	if len(failed) != 1 || failed[0].Key() != parse(t, "stop"+aim).Key() {
		t.Errorf("got %v", failed)
	}
}

func TestIsolateSoonTriesTheLastTwoSuspectsTogether(t *testing.T) {
	t.Parallel()
	const trials = 5
	needsBoth := func(c Case) bool { return strings.HasPrefix(kindsOf(c), "disk_error power_cut") }
	got, _, _ := Isolate(parse(t, "disk_error then power_cut then stop then kill then pause"), simulate(t, 1, trials, certainIf(needsBoth)))
	if got == nil || kindsOf(*got) != "disk_error power_cut" {
		t.Errorf("got %v", got)
	}
}

func TestKillGetsMoreTriesIfTheFailureMayBeARace(t *testing.T) {
	t.Parallel()
	for cycles, want := range map[int]int{0: 0, 9: 1} {
		kills := 0
		o := simulate(t, 1, 100, certainIf(func(Case) bool {
			kills++
			return kills == 8
		}))
		o.Cycles = cycles
		if failed, _, _ := Soften(parse(t, "power_cut"), false, o); len(failed) != want {
			t.Errorf("with %d cycles, got the milder cases %v", cycles, failed)
		}
	}
}
