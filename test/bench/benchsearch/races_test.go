package main

import (
	"fmt"
	"os"
	"testing"
	"time"
)

func TestRaceCountsIfItFailsOrIsListedAsExpected(t *testing.T) {
	failure := func(request string) string {
		return `{"cycle":1,"verdict":"fail","findings":[{"checker":"paid_once","verdict":"fail","gating":true}],` +
			`"failures":[{"signature":"paid_once","checker":"paid_once","request":"` + request + `"}]}`
	}
	const (
		passed = `{"cycle":1,"verdict":"pass"}`
		listed = `{"races":{"errors":[{"operation":"add","request":"web → db: COMMIT","status":500}]}}`
	)
	for name, c := range map[string]struct {
		record, summary      string
		isErrorOnly, isFound bool
	}{
		"damage by a race":         {record: failure("race: pay"), summary: "{}", isFound: true},
		"damage by a fault":        {record: failure("web → db: COMMIT"), summary: "{}"},
		"listed error":             {record: passed, summary: listed, isErrorOnly: true, isFound: true},
		"no listed error":          {record: passed, summary: "{}", isErrorOnly: true},
		"error in place of damage": {record: passed, summary: listed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			const script = "#!/bin/bash\ntrap '' INT\ncd ./*/ && mkdir search && cd search\n" +
				"echo '%s' >campaign-summary.json\necho '%s' >chaos-report.jsonl\n"
			if err := os.WriteFile("chaosctl", fmt.Appendf(nil, script, c.summary, c.record), 0o755); err != nil {
				t.Fatal(err)
			}
			search := &campaign{build: build{id: "fake", program: "./chaosctl"}, limit: time.Minute}
			search.hasErrorOnlyRace = c.isErrorOnly
			search.spent.Seconds = 40 // so that the search does not end too early for a fair miss
			var got result
			err := findRace(t.Context(), options{out: ".", allowsBusy: true}, search, &got)
			if err != nil || got.isFound() != c.isFound {
				t.Errorf("got %+v, %v", got, err)
			}
		})
	}
}
