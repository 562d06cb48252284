package private_test

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"

	"chaosctl/internal/files/private"
	"chaosctl/test/support/needs"
)

func TestTheCallerOfSudoGetsOnlyTheResults(t *testing.T) {
	needs.Root(t)
	t.Setenv("SUDO_UID", "65534")
	t.Setenv("SUDO_GID", "")
	out := t.TempDir()
	err := errors.Join(
		os.Chmod(out, 0o755),
		private.MkdirAll(out+"/logs/c1", private.FolderMode),
		os.WriteFile(out+"/logs/c1/earlier.log", nil, 0o644),
		private.WriteFile(out+"/logs/c1/earlier.log", nil),
		os.MkdirAll(out+"/campaign/.work/node", 0o700),
		os.WriteFile(out+"/campaign/records", nil, 0o600),
		os.WriteFile(out+"/foreign", nil, 0o600),
		os.Symlink(out+"/foreign", out+"/campaign/link"),
	)
	if err != nil {
		t.Fatal(err)
	}
	private.GiveAll(out + "/campaign")
	for name, want := range map[string][2]uint32{
		"": {0, 0o755}, "/logs": {65534, 0o700}, "/logs/c1": {65534, 0o700}, "/logs/c1/earlier.log": {65534, 0o600},
		"/campaign/records": {65534, 0o600}, "/campaign/.work/node": {0, 0o700}, "/foreign": {0, 0o600},
	} {
		var got syscall.Stat_t
		if err := syscall.Stat(out+name, &got); err != nil || [2]uint32{got.Uid, got.Mode & 0o777} != want {
			t.Errorf("%q has the owner %d and the mode %o: %v", name, got.Uid, got.Mode, err)
		}
	}
	if got := private.Environment(); !slices.Equal(got, []string{"CHAOSCTL_OWNER=65534:-1"}) {
		t.Errorf("a child gets %q", got)
	}
}
