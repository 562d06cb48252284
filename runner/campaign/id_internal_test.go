package campaign

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCampaignsOfOneSecondAndSeedGetTheirOwnFolders(t *testing.T) {
	out := t.TempDir()
	for range 3 {
		if err := os.Mkdir(filepath.Join(out, freeID(out, "", 1)), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}
