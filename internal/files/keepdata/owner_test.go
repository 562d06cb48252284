package keepdata_test

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"chaosctl/internal/files/keepdata"
	"chaosctl/test/support/needs"
)

func TestOnlyTheCallerOfSudoGetsTheCopy(t *testing.T) {
	needs.Root(t)
	t.Setenv("SUDO_UID", "65534")
	work := t.TempDir()
	err := errors.Join(
		os.Mkdir(work+"/node", 0o755),
		os.WriteFile(work+"/node/row", nil, 0o644),
		os.WriteFile(work+"/foreign", nil, 0o600),
		os.Symlink(work+"/foreign", work+"/node/link"),
		keepdata.Copy([]string{work + "/node"}, work+"/kept/c1"),
	)
	if err != nil {
		t.Fatal(err)
	}
	for name, owner := range map[string]uint32{"/kept": 65534, "/kept/c1/node": 65534, "/kept/c1/node/row": 65534, "/foreign": 0} {
		var got syscall.Stat_t
		if err := syscall.Stat(work+name, &got); err != nil || got.Uid != owner || got.Mode&0o077 != 0 {
			t.Errorf("%s has the owner %d and the mode %o: %v", name, got.Uid, got.Mode, err)
		}
	}
}
