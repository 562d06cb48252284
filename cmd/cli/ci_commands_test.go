package cli_test

import (
	"bytes"
	"strings"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/reports"
)

func TestServiceGivesNoCommandsToCI(t *testing.T) {
	info, h, err := reports.ReadHistory(mutantsDir + "/leak-files.hist.gz")
	if err != nil {
		t.Fatal(err)
	}
	h.CrashLines = []history.CrashLine{{Line: "panic: ##[warning]planted"}}
	var encoded bytes.Buffer
	if err := history.Encode(&encoded, info, &h); err != nil {
		t.Fatal(err)
	}
	run := t.TempDir()
	if err := reports.WriteHistory(run, "kill", 1, encoded.Bytes()); err != nil {
		t.Fatal(err)
	}
	for _, shown := range []string{show(t, run), show(t, run, "--output", "json")} {
		if strings.Contains(shown, "##[") || !strings.Contains(shown, "warning]planted") {
			t.Errorf("show prints:\n%s", shown)
		}
	}
}
