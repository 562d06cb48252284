package sandbox

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
)

// hostProc is the read-only /proc of the parent, which shows the process ids of the host.
const hostProc = "/run/host-proc"

// Enter sets up the namespaces that Start created: private mounts, a new /proc, /run and /etc/hosts, and the
// loopback interface. The first process of a sandbox must call it before anything else. Since that
// process is PID 1, it must handle the signals that it does not want to ignore, and it must not wait
// for unknown children. Enter returns an *UnavailableError if the host does not allow a sandbox.
func Enter() error {
	if os.Getpid() != 1 {
		return errors.New("enter the sandbox: this process was not started by sandbox.Start")
	}
	if err := checkParent(); err != nil {
		return fmt.Errorf("enter the sandbox: %w", err)
	}
	unix.CloseOnExec(outsideChannel())
	const flags = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return explainStep(makeMountsPrivate, err, readSysctl)
	}
	// iptables locks a file in /run, which only root could do in the host's.
	if err := unix.Mount("tmpfs", "/run", "tmpfs", flags, "mode=0755"); err != nil {
		return explainStep(mountRun, err, readSysctl)
	}
	if err := bindHostProc(flags); err != nil {
		return explainStep(mountRun, err, readSysctl)
	}
	if err := mountHostsFile(); err != nil {
		return explainStep(mountHosts, err, readSysctl)
	}
	if err := unix.Mount("proc", "/proc", "proc", flags, ""); err != nil {
		return explainStep(mountProc, err, readSysctl)
	}
	// Each cluster has mounts of its own, in which later disks and files of the resolver must appear. An overlay hides all other files.
	_ = unix.Mount(resolverFile, resolverFile, "", unix.MS_BIND, "") // it may be missing, or a link into /run
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SHARED, ""); err != nil {
		return explainStep(makeMountsPrivate, err, readSysctl)
	}
	// Faults filter packets at the nodes, so the bridge need not. The file is per network namespace, and missing without br_netfilter.
	_ = os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("0"), 0)
	// Each node gets a small table of TCP sockets. Listing its sockets would otherwise walk through the large one of the host.
	_ = setSysctl("ipv4/tcp_child_ehash_entries", "16384")
	if err := setLoopbackUp(); err != nil {
		return explainStep(setUpNetwork, err, readSysctl)
	}
	return nil
}

// bindHostProc binds /proc to hostProc. The kernel requires that mounts below it come along, and
// that the flags stay.
func bindHostProc(flags uintptr) error {
	if err := os.Mkdir(hostProc, 0o755); err != nil {
		return err
	}
	if err := unix.Mount("/proc", hostProc, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
		return fmt.Errorf("bind the host's /proc: %w", err)
	}
	if err := unix.Mount("", hostProc, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY|flags, ""); err != nil {
		return fmt.Errorf("make the host's /proc read-only: %w", err)
	}
	return nil
}

// checkParent returns an error if the parent has ended. It may have done so before the kernel
// registered the child's death signal.
func checkParent() error {
	stat, err := procs.OwnStat() // still the parent's /proc, with its pids
	if err != nil {
		return err
	}
	parent := os.Getenv(parentEnv)
	if parent == "" {
		return errors.New("this process was not started by sandbox.Start")
	}
	if strconv.Itoa(stat.Parent) != parent {
		return errors.New("the parent process has ended")
	}
	return nil
}

func setLoopbackUp() error {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return fmt.Errorf("find the loopback interface: %w", err)
	}
	if err := netlink.LinkSetUp(lo); err != nil {
		return fmt.Errorf("set the loopback interface up: %w", err)
	}
	return nil
}

// hostPID returns the process id of a pidfd on the host. The kernel translates it for the pid
// namespace of the /proc that is read.
func hostPID(pidfd int) (int, error) {
	path := fmt.Sprintf("%s/self/fdinfo/%d", hostProc, pidfd)
	info, err := os.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("read the pid on the host: %w", err)
	}
	_, after, _ := strings.Cut(string(info), "\nPid:")
	text, _, _ := strings.Cut(after, "\n")
	pid, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil || pid <= 0 {
		return 0, fmt.Errorf("read the pid on the host: the process has ended or is not visible there (Pid: %q)", text)
	}
	return pid, nil
}
