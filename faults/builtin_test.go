package faults_test

import (
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/faults"
)

func TestBuiltinsAreValidAndStateTheirNeeds(t *testing.T) {
	needs := map[string][]system.Capability{
		"lose_disk": {system.RejoinsAfterDataLoss}, "revert_disk": {system.RejoinsAfterDataLoss},
		"dns_error": {system.ResolvesNames}, "http_error": {system.HTTPBetweenNodes},
		"upgrade":            {system.NextProgram},
		"replace_member":     {system.ReplaceableMembers},
		"delay_requests":     {system.DelayableMessages},
		"duplicate_requests": {system.SeparateRequests}, "reorder": {system.SeparateRequests},
	}
	for _, k := range faults.Builtin() {
		if err := k.Validate(); err != nil || len(k.Spec.Needs.Lab) == 0 {
			t.Errorf("%s needs %v of a lab: %v", k.Spec.Name, k.Spec.Needs.Lab, err)
		}
		diff(t, needs[k.Spec.Name], k.Spec.Needs.System)
	}
}
