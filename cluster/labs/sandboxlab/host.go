package sandboxlab

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/process/child"
)

// Host is a lab.Host for this machine.
type Host struct{}

// Program implements lab.Host. It searches the folders that a shard searches.
func (Host) Program(name string) (string, error) {
	for dir := range strings.SplitSeq(child.SearchPath(os.Getenv("PATH")), ":") {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is in no folder of PATH, /usr/sbin or /sbin", name)
}

// Architecture implements lab.Host.
func (Host) Architecture() string { return runtime.GOARCH }

// KernelRelease implements lab.LinuxHost.
func (Host) KernelRelease() string {
	var name unix.Utsname
	_ = unix.Uname(&name) // it fails only for an invalid pointer
	return unix.ByteSliceToString(name.Release[:])
}

// OpenDevice implements lab.Host.
func (Host) OpenDevice(path string) error {
	device, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return device.Close()
}
