package sandbox

import (
	"fmt"
	"os"
	"syscall"
)

// userEnv has the user and the group that have started a sandbox.
const userEnv = "CHAOSCTL_SANDBOX_USER"

func userVariable() string { return fmt.Sprintf("%s=%d:%d", userEnv, os.Geteuid(), os.Getegid()) }

// KeepUser lets a command have the ids of the user who runs chaosctl. A sandbox shows that user as root, and many programs then refuse to
// run, or look for root's files. Outside a sandbox, it does nothing.
func KeepUser(a *syscall.SysProcAttr) {
	var uid, gid int
	if _, err := fmt.Sscanf(os.Getenv(userEnv), "%d:%d", &uid, &gid); err != nil || os.Getpid() != 1 || uid == os.Geteuid() {
		return
	}
	a.Cloneflags |= syscall.CLONE_NEWUSER
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: uid, HostID: os.Geteuid(), Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: gid, HostID: os.Getegid(), Size: 1}}
}
