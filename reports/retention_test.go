package reports_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/reports"
)

func TestRemoveOldCampaigns(t *testing.T) {
	for _, test := range []struct {
		remaining int
		want      []string
	}{
		{1, []string{"current", "notes", "other"}},
		{2, []string{"a-new", "current", "notes", "other"}},
		{3, []string{"a-new", "current", "m-middle", "notes", "other"}},
		{9, []string{"a-new", "current", "m-middle", "notes", "other", "z-old"}},
	} {
		out := t.TempDir()
		for day, name := range []string{"current", "z-old", "m-middle", "a-new", ".removed-x"} { // the current one was resumed
			dir := filepath.Join(out, name)
			if err := os.MkdirAll(filepath.Join(dir, "history"), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := reports.WriteCampaign(dir, map[string]any{"started_at": time.Date(2026, 11, 1+day, 0, 0, 0, 0, time.UTC)}); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.Mkdir(filepath.Join(out, "other"), 0o755); err != nil { // not a campaign
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(out, "notes"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		if err := reports.RemoveOldCampaigns(out, test.remaining, "current"); err != nil {
			t.Fatal(err)
		}
		entries, err := os.ReadDir(out)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, entry := range entries {
			got = append(got, entry.Name())
		}
		diff(t, fmt.Sprint(test.want), fmt.Sprint(got))
	}
	if reports.RemoveOldCampaigns(filepath.Join(t.TempDir(), "none"), 1, "x") == nil {
		t.Error("no error for a missing folder")
	}
}

func TestTheNewestCampaignWithEachFailureStays(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("testdata/example", reports.RecordsFile))
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(text), "\n")
	pass, loss, inconclusive := lines[0], lines[2], lines[4]
	otherFailure := strings.ReplaceAll(loss, "crash_durability", "duplicate")
	out := t.TempDir()
	for day, c := range []struct{ name, system, records string }{
		{"1-other-service", "etcd", loss}, {"2-other-failure", "redis", otherFailure}, {"3-loss", "redis", loss},
		{"4-last-loss", "redis", loss}, {"5-damaged", "redis", "{\n" + loss}, {"6-inconclusive", "redis", inconclusive},
		{"7-pass", "redis", pass}, {"8-current", "redis", pass},
	} {
		dir := filepath.Join(out, c.name)
		settings := map[string]any{"system": c.system, "started_at": time.Date(2026, 11, 1+day, 0, 0, 0, 0, time.UTC)}
		err := errors.Join(os.Mkdir(dir, 0o755), reports.WriteCampaign(dir, settings))
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, reports.RecordsFile), []byte(c.records), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	if err := reports.RemoveOldCampaigns(out, 1, "8-current"); err != nil {
		t.Fatal(err)
	}
	got, _ := fs.Glob(os.DirFS(out), "*")
	diff(t, "[1-other-service 2-other-failure 4-last-loss 5-damaged 8-current]", fmt.Sprint(got))
}
