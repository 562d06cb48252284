package simdisk

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/test/support/needs"
)

// TestDiskWithoutDeviceFile mounts a disk as in a container, whose /dev does not get the files of new devices.
func TestDiskWithoutDeviceFile(t *testing.T) {
	if !needs.IsRoot() {
		return // only root can use loop devices
	}
	memory, err := format(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer memory.Close()
	d := &Disk{dir: t.TempDir()}
	defer d.unmount()
	devices := t.TempDir()
	device, err := attach(int(memory.Fd()), devices)
	if err != nil {
		t.Fatal(err)
	}
	defer device.Close()
	if err := unix.Mount(device.Name(), d.dir, "ext4", 0, ""); err != nil {
		t.Fatal(err)
	}
	d.mounted = true
	if left, err := os.ReadDir(devices); err != nil || len(left) > 0 {
		t.Errorf("the folder of devices has %v, %v", left, err)
	}
}
