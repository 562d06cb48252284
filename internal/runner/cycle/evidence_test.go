package cycle

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/metrics/history"
)

func TestInjectedErrorIsNoFullHostDisk(t *testing.T) {
	injected := []history.FaultWindow{{Nodes: []int{1}, DiskFailed: true}}
	dir := t.TempDir()
	if isHostDiskFull(injected, dir) {
		t.Error("an injected error counts as a full disk of the host")
	}
	if !isHostDiskFull([]history.FaultWindow{{Nodes: []int{1}}}, dir) {
		t.Error("a full disk that no fault explains is ignored")
	}
	if os.Geteuid() != 0 {
		return // only root can mount a small disk
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=64k"); err != nil {
		t.Fatal(err)
	}
	defer unix.Unmount(dir, 0)
	if !isHostDiskFull(injected, dir) {
		t.Error("an injected error hides a full disk of the host")
	}
}
