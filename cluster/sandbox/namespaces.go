package sandbox

import (
	"errors"
	"fmt"
	"os"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
)

// namespaces are the network and the host name of a node or of the sandbox.
type namespaces struct{ net, uts netns.NsHandle }

// noNamespaces leaves a thread where it is.
func noNamespaces() namespaces { return namespaces{netns.None(), netns.None()} }

// threadNamespaces opens the namespaces of the calling thread.
func threadNamespaces() (namespaces, error) {
	network, err := netns.Get()
	if err != nil {
		return noNamespaces(), fmt.Errorf("open a network namespace: %w", err)
	}
	uts, err := netns.GetFromPath("/proc/thread-self/ns/uts")
	if err != nil {
		return noNamespaces(), errors.Join(fmt.Errorf("open a UTS namespace: %w", err), network.Close())
	}
	return namespaces{network, uts}, nil
}

// enter moves the calling thread.
func (s namespaces) enter() error {
	if !s.net.IsOpen() {
		return nil
	}
	return errors.Join(netns.Set(s.net), unix.Setns(int(s.uts), unix.CLONE_NEWUTS))
}

func (s namespaces) close() error {
	if !s.net.IsOpen() {
		return nil
	}
	return errors.Join(s.net.Close(), s.uts.Close())
}

// inNetwork runs a function that may block in a network namespace, unless its file is closed. It needs no lock of the Network, which
// would delay it during each call of iptables.
func inNetwork(namespace *os.File, do func() error) error {
	raw, err := namespace.SyscallConn()
	if err != nil {
		return err
	}
	return procs.OnSpareThread(func() (err error) {
		controlErr := raw.Control(func(fd uintptr) { err = netns.Set(netns.NsHandle(fd)) })
		if err := errors.Join(controlErr, err); err != nil {
			return err
		}
		return do()
	})
}

// setSysctl sets a parameter below /proc/sys/net in the calling thread's namespace, if the kernel has it.
func setSysctl(path, value string) error {
	if err := os.WriteFile("/proc/sys/net/"+path, []byte(value), 0); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("set net/%s: %w", path, err)
	}
	return nil
}

// limitIPv6ToLoopback disables IPv6 on the links that are added later, because they would wait for duplicate address detection,
// and faults would not see their packets.
func limitIPv6ToLoopback() error {
	return errors.Join(setSysctl("ipv6/conf/default/disable_ipv6", "1"), setSysctl("ipv6/conf/lo/disable_ipv6", "0"))
}

// checkSources turns on the loose reverse path filter, which Isolate needs. The dropped packets stay out of the kernel's log.
func checkSources() error {
	return errors.Join(setSysctl("ipv4/conf/all/rp_filter", "2"),
		setSysctl("ipv4/conf/all/log_martians", "0"), setSysctl("ipv4/conf/default/log_martians", "0"))
}
