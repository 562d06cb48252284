//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"testing"

	"chaosctl/test/support/needs"
)

// TestEmbeddedLibrary follows docs/guides/embedded-libraries.md as a new user would.
func TestEmbeddedLibrary(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	page := string(fileContent(t, "../../../docs/guides/embedded-libraries.md"))
	w := newWorkspace(t, currentUser())
	w.writeText(t, "main.go", block(t, page, "## Write the wrapper", "go"))
	w.writeText(t, "bbolt.yaml", block(t, page, "## Describe it", "yaml"))
	follow := func(heading string) result {
		shell := exec.CommandContext(t.Context(), "sh", "-e", "-c", block(t, page, heading, "sh"))
		shell.Dir = w.dir
		shell.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "TMPDIR="+w.tmp, "CGO_ENABLED=0")
		return w.runCommand(t, shell)
	}
	follow("## Run it").wantStatus(t, 0)
	unsynced := follow("## See it fail")
	unsynced.wantStatus(t, 1)
	unsynced.wantOutput(t, "never synced", "3 of 3 acknowledged writes are on no node")
}
