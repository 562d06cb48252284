package up

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/relay"
	"chaosctl/runner/tools/up/callers"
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
	return c.onOwnThread(job)
}

// onOwnThread is do for a function that changes its thread even without a sandbox.
func (c *caller) onOwnThread(job func() error) error {
	return procs.OnSpareThread(func() error {
		for _, namespace := range c.namespaces {
			if err := unix.Setns(int(namespace.Fd()), 0); err != nil {
				return fmt.Errorf("enter the network of the command: %w", err)
			}
		}
		return job()
	})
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

// forward passes a connection of a process on to a node. It starts again in the network of the command, so faults on its links hit it.
func (c *caller) forward(ctx context.Context, client *net.TCPConn, address string, known *callers.Registry, pid int) {
	server, err := c.dial(ctx, address)
	if err != nil {
		relay.Reset(client)
		return
	}
	forget := known.Forward(server, pid)
	defer forget()
	relay.Join(client, server)
}

// start calls a function on the thread from which a command must start.
func (c *caller) start(cmd *exec.Cmd, start func() error) error {
	if c.hasOwnNetwork() {
		sandbox.KeepUser(cmd.SysProcAttr)
	}
	return c.onOwnThread(start)
}
