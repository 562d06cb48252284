package nodepath

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Overlays is the folder of the sandbox where the overlays on simulated disks stay mounted after their containers have ended.
// The unmount of an overlay syncs its disk, which neither a kill nor a restart may do.
const Overlays = "/run/containers/overlays"

// OverlaysOf returns the folder in Overlays for a mounted disk.
func OverlaysOf(disk string) (string, error) {
	var stat unix.Stat_t
	err := unix.Stat(disk, &stat)
	return filepath.Join(Overlays, fmt.Sprint(stat.Dev)), err
}

// ReleaseOverlays unmounts all overlays in a folder from OverlaysOf.
func ReleaseOverlays(dir string) (err error) {
	entries, _ := os.ReadDir(dir) // only the disks of containers have one
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		_ = unix.Unmount(path, unix.MNT_DETACH) // a killed start may have mounted nothing
		err = errors.Join(err, os.Remove(path)) // this also ends the copies in other mount namespaces
	}
	return err
}
