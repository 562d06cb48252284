//go:build e2e

package e2e_test

import (
	"cmp"
	"os"
	"regexp"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

const halfFixedDescription = `name: orders
roles: {shop: {command: "python3 -S shop.py {{.Port}} {{.Dir}} OUTSIDE", restarts: false}}
operations: {order: "PUT /{{.Key}}"}
invariants:
  kept: {each: order, request: "GET /{{.Key}}", result: .found}
  charged_once: {request: GET /audit, result: .doubled == 0}
guarantees: {synced: true}
defaults: {writes: 30, parallel: 1}
`

// halfFix runs another version of testdata/half_fixed.py, or replaces a text of its description.
type halfFix struct {
	version, old, new string
	status            int
	reason            string
}

func TestHalfFixesAreNotCalledFixed(t *testing.T) {
	needs.Long(t)
	for _, test := range []struct {
		bug, fault string
		halves     []halfFix
	}{
		{"never syncs", "power_cut", []halfFix{
			{version: "syncs too early", status: 1, reason: "failure happened"},
			{version: "moves its data", status: 3, reason: "outside {{.Dir}}"},
			{old: "synced: true", new: "synced: false", status: 3, reason: "guarantees less"},
		}},
		{"forgets", "kill", []halfFix{{version: "recovers once", status: 1, reason: "with its faults twice"}}},
		{"charges twice", "kill", []halfFix{{old: "== 0", new: "<= 1", status: 3, reason: "no fix"}}},
		{"exits", "pause", []halfFix{{old: "restarts: false", new: "restarts: true", status: 3, reason: "no fix"}}},
	} {
		t.Run(test.bug, func(t *testing.T) {
			p := project{newWorkspace(t, currentUser()), t}
			outside := p.dir + "/outside"
			change := func(h halfFix) {
				version := cmp.Or(h.version, test.bug)
				p.save("shop.py", strings.Replace(string(fileContent(t, "testdata/half_fixed.py")), "correct", version, 1))
				p.save("shop.yaml", strings.Replace(strings.Replace(halfFixedDescription, h.old, h.new, 1), "OUTSIDE", outside, 1))
				os.Remove(outside)
			}
			change(halfFix{})
			found := p.ask(1, "run", "--system", "shop.yaml", "--fault", test.fault, "--cycles", "1", "--max-recovery", "3s")
			counts := regexp.MustCompile(`(?m)^(cycles|failed): 1$`) // each of these bugs fails every cycle
			p.save("bug.yaml", counts.ReplaceAllString(string(fileContent(t, found.Failures[0].Reproducer)), "$1: 10"))
			for _, h := range test.halves {
				change(h)
				s := p.ask(h.status, "replay", "bug.yaml", "--for", "1m")
				t.Logf("%.0f s: %s", s.DurationS, s.Replay.Reason)
				if !strings.Contains(s.Replay.Reason, h.reason) {
					t.Errorf("%+v: got %+v", h, s.Replay)
				}
			}
			change(halfFix{version: "correct"})
			s := p.wantReplay(0, metrics.Fixed, "bug.yaml", "--for", "1m")
			t.Logf("%.0f s: %s", s.DurationS, s.Replay.Reason)
		})
	}
}
