package overlay

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// rootIDs is the number of users and groups that keep their files for a root without CAP_SYS_ADMIN, as in a container.
const rootIDs = 1 << 16

// Isolate gives a process that is about to start the namespaces for a View. It keeps its user and its group. It must clear its ambient
// capabilities before it starts a command.
func Isolate(a *syscall.SysProcAttr) {
	a.Cloneflags |= unix.CLONE_NEWNS
	if mayMount() {
		return
	}
	size := 1
	if os.Geteuid() == 0 && os.Getegid() == 0 {
		size = rootIDs
	}
	a.Cloneflags |= unix.CLONE_NEWUSER
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: size}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: size}}
	a.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_DAC_OVERRIDE, unix.CAP_FOWNER, unix.CAP_CHOWN}
}

func mayMount() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && sets[0].Effective&(1<<unix.CAP_SYS_ADMIN) != 0
}
