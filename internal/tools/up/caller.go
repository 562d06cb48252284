package up

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/sandboxlab"
	"chaosctl/internal/sys/privatetmp"
)

// caller is the place of the command beside the nodes. In a sandbox, it has a network and a host name of its own, as a node has.
type caller struct {
	namespaces []*os.File // none without a sandbox
}

// addCaller returns a lab with room for the command.
func addCaller(ctx context.Context, l lab.Lab, nodes int) (lab.Lab, *caller, error) {
	c := &caller{}
	host, ok := l.(sandboxlab.CallerHost)
	if !ok && l.Network() != nil {
		return nil, nil, errors.New("this lab cannot run a command beside its nodes: use the sandbox or the plain lab")
	}
	if !ok {
		return l, c, nil
	}
	l, enter, err := host.WithCaller(nodes)
	if err != nil || enter == nil {
		return l, c, err
	}
	err = enter(ctx, func() error {
		for _, kind := range []string{"net", "uts"} {
			namespace, err := os.Open("/proc/thread-self/ns/" + kind)
			if err != nil {
				return err
			}
			c.namespaces = append(c.namespaces, namespace)
		}
		return nil
	})
	return l, c, err
}

func (c *caller) hasOwnNetwork() bool { return len(c.namespaces) > 0 }

// do runs a function on a thread in the namespaces, which ends afterwards.
func (c *caller) do(job func() error) error {
	if !c.hasOwnNetwork() {
		return job()
	}
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() { // the main thread cannot end, so it stays locked while another thread runs the job
			defer runtime.UnlockOSThread()
			result <- c.do(job)
			return
		}
		for _, namespace := range c.namespaces {
			if err := unix.Setns(int(namespace.Fd()), 0); err != nil {
				result <- fmt.Errorf("enter the network of the command: %w", err)
				return
			}
		}
		result <- job()
	}()
	return <-result
}

// listen opens a port that, in a sandbox, only the command reaches.
func (c *caller) listen(ctx context.Context) (listener net.Listener, err error) {
	err = c.do(func() (err error) {
		listener, err = new(net.ListenConfig).Listen(ctx, "tcp4", "127.0.0.1:0")
		return err
	})
	return listener, err
}

func (c *caller) dial(ctx context.Context, address string) (conn *net.TCPConn, err error) {
	err = c.do(func() error {
		dialer := net.Dialer{KeepAlive: -1} // its probes would find a dead peer for a client that sends none
		dialed, err := dialer.DialContext(ctx, "tcp4", address)
		conn, _ = dialed.(*net.TCPConn)
		return err
	})
	return conn, err
}

// start starts the command as a user. The disks are the folders of the nodes.
func (c *caller) start(cmd *exec.Cmd, uid, gid int, disks []string) error {
	if !c.hasOwnNetwork() {
		return cmd.Start()
	}
	if uid != os.Geteuid() { // the sandbox shows the user as root, and many programs refuse to run as that
		cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: uid, HostID: os.Geteuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: gid, HostID: os.Getegid(), Size: 1}}
	}
	return c.do(func() error {
		if err := ownMounts(disks); err != nil {
			return fmt.Errorf("give the command its mounts: %w", err)
		}
		return cmd.Start()
	})
}

// ownMounts gives the calling thread the /tmp of the host, because a reset empties that of the nodes. It drops its copies of their
// simulated drives, which would keep unsynced data alive through a power cut.
func ownMounts(disks []string) error {
	if err := unix.Unshare(unix.CLONE_FS | unix.CLONE_NEWNS); err != nil {
		return err
	}
	for _, disk := range disks {
		_ = unix.Unmount(disk, unix.MNT_DETACH) // with the disk model, it is no mount
	}
	return unix.Mount(privatetmp.OnHost("/tmp"), "/tmp", "", unix.MS_BIND|unix.MS_REC, "")
}
