package search_test

import (
	"testing"

	"chaosctl/runner/search"
)

func TestOtherWorkloadsGetAnOpeningAndStalls(t *testing.T) {
	t.Parallel()
	config := config(t, search.Settings{Workloads: []string{"mixed"}, OtherWorkloads: []string{"lock"}}, 1, 3, nil)
	store().run(t, config, 2).want(t, `workload=lock`)
	store().run(t, config, 50).want(t,
		`slow_disk\(.*delay=5s.*workload=lock`, `pause\(.*for=[5-9][.\d]*s.*workload=lock`, ` and .*workload=lock`, ` and .*workload=mixed`)
}
