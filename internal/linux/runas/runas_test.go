package runas_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"chaosctl/internal/linux/runas"
	"chaosctl/test/support/needs"
)

func TestUserReachesItsData(t *testing.T) {
	needs.Root(t)
	const user, owner = 4321, 1001
	for name, c := range map[string]struct {
		outerMode, homeMode os.FileMode
		wantHostUID         uint32
		isRefused           bool
	}{
		"open":                    {outerMode: 0o755, homeMode: 0o755, wantHostUID: user},
		"home of root":            {outerMode: 0o700, homeMode: 0o755, wantHostUID: 0},
		"home for a group":        {outerMode: 0o755, homeMode: 0o750, wantHostUID: owner},
		"private home":            {outerMode: 0o755, homeMode: 0o700, wantHostUID: owner},
		"below a folder of root":  {outerMode: 0o700, homeMode: 0o750, wantHostUID: 0},
		"two owners and no group": {outerMode: 0o700, homeMode: 0o700, isRefused: true},
	} {
		t.Run(name, func(t *testing.T) {
			outer := t.TempDir()
			home := filepath.Join(outer, "home")
			data := filepath.Join(home, "data")
			err := errors.Join(os.MkdirAll(data, 0o755), os.Chmod(filepath.Dir(outer), 0o755), os.Chmod(outer, c.outerMode),
				os.Chown(home, owner, owner), os.Chmod(home, c.homeMode))
			if err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), "sh", "-c", `touch "$0/file" && id -u && stat -c %u "$0"`, data)
			cmd.SysProcAttr, err = runas.User(&syscall.Credential{Uid: user, Gid: user}, runas.Folders{Data: data})
			if c.isRefused {
				if err == nil || !strings.Contains(err.Error(), home) {
					t.Errorf("got %v, want an error that names %s", err, home)
				}
				return
			}
			output, runErr := cmd.CombinedOutput()
			if string(output) != "4321\n4321\n" {
				t.Fatalf("got %q, %v", output, errors.Join(err, runErr))
			}
			var file syscall.Stat_t
			if err := syscall.Stat(filepath.Join(data, "file"), &file); err != nil || file.Uid != c.wantHostUID {
				t.Errorf("the file belongs to %d, want %d: %v", file.Uid, c.wantHostUID, err)
			}
		})
	}
}
