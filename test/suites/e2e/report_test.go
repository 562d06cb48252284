//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestForbiddenFolder reports about campaigns of which the user may not open one.
func TestForbiddenFolder(t *testing.T) {
	t.Parallel()
	u := users()[len(users())-1] // permissions of files do not concern root
	w := newWorkspace(t, u)
	hidden := filepath.Join(w.dir, "runs", "hidden")
	if err := os.MkdirAll(hidden, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(hidden, "campaign.json"), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(hidden, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(hidden, 0o755) })
	w.run(t, u, "report", "runs").wantStatus(t, 0)
	page, err := os.ReadFile(filepath.Join(w.dir, "site", "runs", "hidden", "index.html"))
	if _, heading, _ := strings.Cut(string(page), "<h1>"); err != nil || !strings.Contains(heading[:min(200, len(heading))], "INCONCLUSIVE") {
		t.Errorf("%v; the heading is not inconclusive: %.200s", err, heading)
	}
}
