package search_test

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/runner/search"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestSearchAimsAtRoles(t *testing.T) {
	onDisk := regexp.MustCompile(`disk|power_cut|corrupt_file`)
	for _, databases := range []int{1, 3} {
		roles := history.Roles{{Name: "web", Count: 2, Serves: true}, {Name: "worker", Count: 1}, {Name: "db", Count: databases, HoldsData: true}}
		kinds, size := fault.WithRoles(faults.Builtin(), roles), roles.Size()
		g := search.New(config(t, search.Settings{TestsPromises: true}, 1, size, roles))
		g.Learn(search.Cycle{}, metrics.Record{Profile: &profile.Profile{Links: []profile.Link{{From: "web", To: "db"}, {From: "worker", To: "db"}}}})
		var all strings.Builder
		for number := range 18 {
			for _, text := range g.Swarm(number, time.Second) {
				s, err := schedule.Parse(kinds, text)
				if err = errors.Join(err, s.CheckNodes(size)); err != nil {
					t.Fatalf("%s: %v", text, err)
				}
				for _, f := range s.Faults() {
					if all.WriteString(f.String() + "\n"); onDisk.MatchString(f.Brief()) && slices.Min(f.Aim(size, 0).Among) < 3 {
						t.Errorf("%v may hit a node without data", f)
					}
				}
			}
		}
		for _, want := range []string{
			`kill\(.*=web`, `kill\(.*=worker`, `kill\(.*=db`, `pause\(.*=web`, `pause\(.*=worker`, `pause\(.*=db`, `power_cut\(`,
			`partition\(.*peers=(db|web|worker)`, `latency\(.*peers=(db|web|worker)`, `reset_connections\(.*=worker`, `reset_connections\(.*=web`,
		} {
			if count := len(regexp.MustCompile(want).FindAllString(all.String(), -1)); count < 3 {
				t.Errorf("with %d databases, only %d faults match %s", databases, count, want)
			}
		}
	}
}
