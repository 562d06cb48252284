//go:build e2e

package e2e_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// oldCampaigns are folders that the release b1b88a4 wrote.
const oldCampaigns = "../../../internal/input/oldformat/testdata/b1b88a4"

// copyOldCampaign copies a campaign into the workspace, and points it to a server.
func (w workspace) copyOldCampaign(t *testing.T, name, server string) string {
	t.Helper()
	dir := filepath.Join(w.dir, "runs", name)
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(oldCampaigns, name))); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"campaign.json", "campaign-summary.json"} {
		path := filepath.Join(dir, file)
		if err := os.WriteFile(path, bytes.ReplaceAll(fileContent(t, path), []byte("/usr/local/bin/ai-memory"), []byte(server)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func fileContent(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// TestResumeOldCampaign expects that the folder ends with the planned cycles, and still has every record and history.
func TestResumeOldCampaign(t *testing.T) {
	for name, cycles := range map[string]int{"interrupted": 3, "faults": 4} {
		w := newWorkspace(t, currentUser())
		dir := w.copyOldCampaign(t, name, program("ai-memory"))
		w.run(t, currentUser(), "run", "--resume", dir).wantStatus(t, 0)
		w.run(t, currentUser(), "verify", dir).wantStatus(t, 0)
		records := w.records(t)
		if len(records) != cycles {
			t.Errorf("%s has %d records, want %d", name, len(records), cycles)
		}
		if s := w.summary(t); s.StartedAt.After(records[0].StartedAt) {
			t.Errorf("%s started at %v, after its first cycle", name, s.StartedAt)
		}
		var stored []byte
		for _, pattern := range []string{"*.jsonl", "history/*"} {
			files, _ := filepath.Glob(filepath.Join(dir, pattern))
			for _, file := range files {
				stored = append(stored, fileContent(t, file)...)
			}
		}
		old, _ := filepath.Glob(filepath.Join(oldCampaigns, name, "history", "*"))
		for _, file := range append(old, filepath.Join(oldCampaigns, name, "chaos-report.jsonl")) {
			for part := range bytes.Lines(fileContent(t, file)) {
				if !bytes.Contains(stored, part) {
					t.Fatalf("a part of %s is lost", file)
				}
			}
		}
	}
}

// TestReplayOldCampaign expects the fault and the guarantees that the campaign had, although its fault has another meaning today.
func TestReplayOldCampaign(t *testing.T) {
	w := newWorkspace(t, currentUser())
	dir := w.copyOldCampaign(t, "faults", program("ai-memory"))
	r := w.run(t, currentUser(), "replay", dir, "--fault", "drop_random_acks", "--cycle", "1", "--output", "json")
	r.wantStatus(t, 0)
	for _, want := range []string{`"fault_spec": "pause(node=peer,for=500ms)"`, `"durable": true`, `"convergent": true`, `"catches_up": true`} {
		if !strings.Contains(r.stdout, want) {
			t.Errorf("the summary lacks %s:\n%s", want, r.stdout)
		}
	}
}
