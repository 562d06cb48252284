package search_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"chaosctl/metrics/profile"
	"chaosctl/test/support/needs"
)

func TestEveryTargetGetsATry(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{3, 1, 2, 5}[:needs.Seeds(1, 4)] {
		c := store()
		c.failsAt = "file=index" // a bug must not hide the targets that follow it in a cycle
		if nodes == 1 {
			c.usual.Links = nil
		}
		c.run(t, thorough(t, uint64(nodes), nodes, nil), 300)
		for _, name := range c.seen {
			if !slices.Contains(c.tried, name) {
				t.Errorf("%d nodes: %q was not tried", nodes, name)
			}
		}
		for _, place := range []string{
			`open,%sfile=index%s`, `rename,%sfile=snap,wildcard=id%s`, `truncate,%sfile=wal%s,during=start`, `unlink,%sfile=wal%s,during=catch-up(,away=\w+)?`,
		} {
			c.want(t, `disk_error\(\S*`+fmt.Sprintf(place, "", ""))
			for _, when := range []string{"", "when=after,"} {
				c.want(t, fmt.Sprintf(place, when, `(,n=\d)?(,hold=\w+)?`)+",wait", fmt.Sprintf(place, when, `[^)]*end=power_cut`))
			}
		}
		c.want(t, `function=main.apply`, `file=snap.*burst=500`, `disk_full\(\S*file=wal,short=true`)
	}
}

func TestEachFrequentStepIsTriedBeforeAnyIsRepeated(t *testing.T) {
	var places []string
	for _, name := range store().run(t, thorough(t, 1, 3, nil), 30).tried {
		if place, _, _ := strings.Cut(name, ":"); regexp.MustCompile(`, load, .* of (wal|index)`).MatchString(place) {
			places = append(places, place)
		}
	}
	if len(places) < 3 || len(slices.Compact(slices.Sorted(slices.Values(places[:3])))) != 3 {
		t.Errorf("the search tries %q", places)
	}
}

func TestServiceDependsOnTheNodeThatLostPower(t *testing.T) {
	text := store().run(t, thorough(t, 1, 3, nil), 40).text()
	m := regexp.MustCompile(`crash_at\(node=(\d),call=send\S+ and after 0s partition\(nodes=(\d),\S+ and after \S+ partition\(nodes=(\d),`).FindStringSubmatch(text)
	if len(m) < 4 || m[1] == m[2] || m[2] == m[3] || m[1] == m[3] {
		t.Errorf("got %q in\n%s", m, text)
	}
}

func TestProfileOfASearchIsLimited(t *testing.T) {
	c := &campaign{}
	for i := range 2 * profile.MaxSteps {
		c.usual.Steps = append(c.usual.Steps, step(profile.Load, "send", fmt.Sprint("file", i), 1))
	}
	c.run(t, thorough(t, 1, 3, nil), 3)
	if steps := strings.Count(strings.Join(c.seen, "\n"), "unsynced file"); steps != profile.MaxSteps {
		t.Errorf("got %d steps", steps)
	}
}

func TestCrashAfterAnErrorAwaitsNewChangesOnTheSameNode(t *testing.T) {
	text := store().run(t, thorough(t, 1, 3, nil), 60).text()
	for _, failed := range []string{`disk_error\(node=(\d),call=sync,file=wal`, `disk_full\(node=(\d),call=write,short=true`} {
		m := regexp.MustCompile(failed + `\S+ then at once after \S+ power_cut\(node=(\d)`).FindStringSubmatch(text)
		if len(m) < 3 || m[1] != m[2] {
			t.Errorf("%s: got %q", failed, m)
		}
	}
}

func TestRecoveryMeetsAReadErrorInTheLog(t *testing.T) {
	store().run(t, thorough(t, 1, 3, nil), 20).want(t, `disk_error\(\S*call=read,file=wal,during=start`)
}

func TestFunctionsAreDrawnIfTheyCannotBeTraced(t *testing.T) {
	untraced := &campaign{functionGaps: []string{"no profile of functions"}}
	got := untraced.run(t, thorough(t, 1, 3, nil), 40).share("crash_at")
	if usual := new(campaign).run(t, thorough(t, 1, 3, nil), 40).share("crash_at"); got < 2*usual {
		t.Errorf("crash_at is %.2f of the faults, and otherwise %.2f", got, usual)
	}
}

func TestFirstCrashesAtFunctionsLeaveNoWideGap(t *testing.T) {
	const functions, tries = 256, 16
	for seed := range uint64(3) {
		c := new(campaign)
		for position := range functions {
			c.functions = append(c.functions, profile.Function{Work: "load", Name: fmt.Sprint("main.f", position)})
		}
		c.run(t, thorough(t, seed, 3, nil), 25)
		var positions []int
		for _, match := range regexp.MustCompile(`function=main\.f(\d+)`).FindAllStringSubmatch(c.text(), tries) {
			position, _ := strconv.Atoi(match[1])
			positions = append(positions, position)
		}
		slices.Sort(positions)
		if len(positions) < tries {
			t.Fatalf("seed %d: only the functions %v were tried", seed, positions)
		}
		for i := 1; i < tries; i++ {
			if positions[i]-positions[i-1] > functions/tries {
				t.Errorf("seed %d: the first tries hit the functions %v", seed, positions)
			}
		}
	}
}
