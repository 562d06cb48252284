package container

import (
	"cmp"
	"maps"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// defaultCapabilities are those of Docker without MKNOD, because no cgroup keeps a container from the devices of the host.
func defaultCapabilities() map[uintptr]string {
	return map[uintptr]string{
		unix.CAP_AUDIT_WRITE: "AUDIT_WRITE", unix.CAP_CHOWN: "CHOWN", unix.CAP_DAC_OVERRIDE: "DAC_OVERRIDE", unix.CAP_FOWNER: "FOWNER",
		unix.CAP_FSETID: "FSETID", unix.CAP_KILL: "KILL", unix.CAP_NET_BIND_SERVICE: "NET_BIND_SERVICE", unix.CAP_NET_RAW: "NET_RAW",
		unix.CAP_SETFCAP: "SETFCAP", unix.CAP_SETGID: "SETGID", unix.CAP_SETPCAP: "SETPCAP", unix.CAP_SETUID: "SETUID",
		unix.CAP_SYS_CHROOT: "SYS_CHROOT",
	}
}

// Capabilities returns the names of those that a container has by default, such as CHOWN.
func Capabilities() []string { return slices.Sorted(maps.Values(defaultCapabilities())) }

// dropCapabilities leaves the next program the default ones, except some.
func dropCapabilities(except []string) error {
	kept := defaultCapabilities()
	maps.DeleteFunc(kept, func(_ uintptr, name string) bool { return slices.Contains(except, name) })
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	err := unix.Capget(&header, &sets[0])
	for number := range uintptr(64) {
		if isSet, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, number, 0, 0, 0); isSet == 1 && kept[number] == "" {
			err = cmp.Or(err, unix.Prctl(unix.PR_CAPBSET_DROP, number, 0, 0, 0))
		}
	}
	sets[0].Inheritable, sets[1].Inheritable = 0, 0 // and so the ambient ones
	return os.NewSyscallError("drop capabilities", cmp.Or(err, unix.Capset(&header, &sets[0])))
}
