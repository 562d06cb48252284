package catalog_test

import (
	"testing"

	"chaosctl/runner/catalog"
)

func TestUsersWorkloadMayBeNamedOperations(t *testing.T) {
	r := catalog.Builtin()
	own := r.Workloads[0]
	own.Name = "operations"
	r.Workloads = append(r.Workloads, own)
	if err := r.Validate(); err != nil {
		t.Error(err)
	}
}
