package simdisk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// ControlDevice creates loop devices.
const ControlDevice = "/dev/loop-control"

// attach connects a file to a free loop device. The kernel detaches it after its last use.
func attach(file int, deviceDir string) (*os.File, error) {
	control, err := os.OpenFile(ControlDevice, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer control.Close()
	for {
		device, err := openFreeDevice(control, deviceDir)
		if err != nil {
			return nil, err
		}
		config := unix.LoopConfig{Fd: uint32(file), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
		err = unix.IoctlLoopConfigure(int(device.Fd()), &config)
		if err == nil {
			return device, nil
		}
		device.Close()
		if !errors.Is(err, unix.EBUSY) { // another process was faster
			return nil, fmt.Errorf("attach a file to %s: %w", device.Name(), err)
		}
	}
}

// openFreeDevice opens an unused loop device. The kernel creates one if all are in use, but its file does not appear in the /dev of
// a container.
func openFreeDevice(control *os.File, deviceDir string) (*os.File, error) {
	number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
	if err != nil {
		return nil, fmt.Errorf("find a free loop device: %w", err)
	}
	name := fmt.Sprint("loop", number)
	device, err := os.OpenFile(filepath.Join(deviceDir, name), os.O_RDWR, 0)
	if !errors.Is(err, os.ErrNotExist) {
		return device, err
	}
	if device, err = openPrivately(name); err != nil {
		return nil, fmt.Errorf("%s has no file for the device %s, and none can be created: %w", deviceDir, name, err)
	}
	return device, nil
}

// openPrivately creates the file of a block device on a file system that is mounted nowhere, so that nothing is left behind. The
// name of the result is a path while it is open.
func openPrivately(name string) (*os.File, error) {
	numbers, err := os.ReadFile("/sys/block/" + name + "/dev")
	if err != nil {
		return nil, err
	}
	var major, minor uint32
	if _, err := fmt.Sscanf(string(numbers), "%d:%d", &major, &minor); err != nil {
		return nil, fmt.Errorf("read the device number %q: %w", numbers, err)
	}
	dir, err := detachedMount("tmpfs")
	if err != nil {
		return nil, fmt.Errorf("create a tmpfs: %w", err)
	}
	defer unix.Close(dir) //nolint:errcheck // nothing was written
	if err := unix.Mknodat(dir, name, unix.S_IFBLK|0o600, int(unix.Mkdev(major, minor))); err != nil {
		return nil, os.NewSyscallError("mknod", err)
	}
	fd, err := unix.Openat(dir, name, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("open", err)
	}
	return os.NewFile(uintptr(fd), fmt.Sprint("/proc/self/fd/", fd)), nil
}

// detachedMount returns a descriptor of the root of a new file system. The options are pairs of a name and a value.
func detachedMount(kind string, options ...string) (int, error) {
	config, err := unix.Fsopen(kind, unix.FSOPEN_CLOEXEC)
	if err != nil {
		return 0, err
	}
	defer unix.Close(config) //nolint:errcheck // nothing was written
	for pair := range slices.Chunk(options, 2) {
		if err := unix.FsconfigSetString(config, pair[0], pair[1]); err != nil {
			return 0, fmt.Errorf("option %s: %w", pair[0], err)
		}
	}
	if err := unix.FsconfigCreate(config); err != nil {
		return 0, err
	}
	return unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, 0)
}
