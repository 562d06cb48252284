package search_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/runner/search"
)

func TestOtherWorkloadsGetAnOpeningAndStalls(t *testing.T) {
	t.Parallel()
	g, _ := generator(t, search.Settings{TestsPromises: true, Workloads: []string{"mixed"}, OtherWorkloads: []string{"lock"}}, 1, 3)
	if opening := g.Next(time.Hour); !slices.ContainsFunc(opening, func(c search.Cycle) bool { return strings.Contains(c.Schedule, "workload=lock") }) {
		t.Errorf("the first cluster has no locks: %v", opening)
	}
	var texts []string
	for range 30 {
		for _, c := range g.Next(time.Hour) {
			if _, err := schedule.Parse(faults.Builtin(), c.Schedule); err != nil {
				t.Fatal(err)
			}
			texts = append(texts, c.Schedule)
		}
	}
	for _, want := range []string{`slow_disk\(.*delay=5s.*workload=lock`, `pause\(.*for=6s.*workload=lock`, ` and .*workload=lock`, ` and .*workload=mixed`} {
		if !slices.ContainsFunc(texts, regexp.MustCompile(want).MatchString) {
			t.Errorf("no schedule matches %s", want)
		}
	}
}
