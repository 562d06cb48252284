//go:build integration

package commands

import (
	"os"
	"path/filepath"
	"testing"

	"chaosctl/test/support/needs"
)

func TestFilesOfAnotherGroupCanChange(t *testing.T) {
	needs.Root(t)
	h := newHome(t, false, "mkdir -m 777 d; echo old >d/shared; chmod 666 d/shared")
	for _, name := range []string{"d", "d/shared", "settings"} {
		if err := os.Chown(filepath.Join(h.dir, "work", name), 0, 0); err != nil {
			t.Fatal(err)
		}
	}
	h.sweep(fail, "--fault kill"+sh("touch d/new && echo new >d/shared"), "d/shared is empty")
	h.sweep(inconclusive, sh("echo new >settings"), "Permission denied")
}

// The two folders need an overlay each, but a rename between them works on the host.
func TestTemporaryFolderStaysOnTheFileSystem(t *testing.T) {
	h := newHome(t, false, "")
	h.expect(pass, `cd work; [ $(stat -c %d .) = $(stat -c %d /var/tmp) ] || exit 0
TMPDIR=/var/tmp chaosctl crash-points`+sh("t=$(mktemp) && echo new >$t && sync $t && mv $t settings"))
}

func TestCommandKeepsItsUserAndGetsNoCapability(t *testing.T) {
	h := newHome(t, false, "id -u >user")
	h.sweep(pass, "--fault kill"+sh(`[ $(id -u) = $(cat user) ] && grep -q 'CapEff:.0*$' /proc/self/status && `+careful))
}

func TestHostWithoutNamespacesGetsACopy(t *testing.T) {
	const forbid = "echo 0 >/proc/sys/user/max_user_namespaces && exec setpriv --bounding-set -all --inh-caps -all \"$@\""
	newHome(t, false, "").expect(fail, "cd work; unshare --map-root-user sh -c '"+forbid+"' - chaosctl crash-points"+sh("echo new >settings"),
		"settings is empty", "ran in a copy (no overlay", "cannot show changes in the home folder")
}
