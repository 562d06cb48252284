package main

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/suites/containers/plan"
)

func TestKnownDifferencesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/containers.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, known := range knownDifferences() {
		if !strings.Contains(string(page), "**"+known.name+".**") {
			t.Errorf("docs/reference/containers.md does not list %q", known.name)
		}
	}
}

func TestSeedDecidesTheProject(t *testing.T) {
	for seed := range uint64(200) {
		p := generate(seed)
		if !reflect.DeepEqual(p, generate(seed)) {
			t.Errorf("seed %d gives two projects", seed)
		}
		if p.hasDeadlock() {
			t.Errorf("the services of seed %d wait for each other", seed)
		}
	}
}

func TestOnlyKnownDifferencesAreExcused(t *testing.T) {
	docker := plan.Report{"a/Seccomp": "2", "a/starts": "2", "a/variable EMPTY": "", "a/host name": "host-a", "a/parent": "0"}
	for _, c := range []struct {
		chaosctl plan.Report
		want     []string
	}{
		{docker, nil},
		{
			plan.Report{"a/Seccomp": "0", "a/starts": "1", "a/host name": "a", "a/parent": "0", "a/signal to the worker": "quit"},
			[]string{"a/host name", "a/signal to the worker", "a/starts", "a/variable EMPTY"},
		},
		{plan.Report{plan.FailureKey: "a did not return", "a/starts": "1"}, []string{"a/starts", plan.FailureKey}},
	} {
		var got []string
		for _, d := range differences(docker, c.chaosctl) {
			if d.knownAs() == "" {
				got = append(got, d.key)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%v: got %q, want %q", c.chaosctl, got, c.want)
		}
	}
}
