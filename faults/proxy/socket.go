package proxy

import (
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// maxUnsent limits the bytes that wait in a socket for the network or the receiver. The kernel's own limit of some MiB would hide both
// from the sender. Bytes in flight do not count, so a link with a long delay keeps its speed.
const maxUnsent = 16 << 10

// makeTransparent keeps a socket from hiding the state of its peer.
func makeTransparent(c *net.TCPConn) {
	_ = c.SetKeepAlive(false) // the probes of Go would find a dead peer for a node that sends none itself
	_ = control(c, func(fd int) error { return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent) })
}

// reset closes a connection so that the other side gets an error, and nothing that is not delivered yet.
func reset(c *net.TCPConn) {
	_ = c.SetLinger(0)
	_ = c.Close()
}

// The queues of a socket.
const (
	unsentBytes         = unix.SIOCOUTQNSD
	unacknowledgedBytes = unix.SIOCOUTQ
)

// awaitEmpty waits for a queue of a socket, at most for answerTimeout. It polls, because the kernel announces no acknowledgement.
func awaitEmpty(c *net.TCPConn, queue uint) {
	ticks := time.Tick(time.Millisecond)
	for began := time.Now(); time.Since(began) < answerTimeout; <-ticks {
		size := 0
		err := control(c, func(fd int) (err error) {
			size, err = unix.IoctlGetInt(fd, queue)
			return err
		})
		if err != nil || size == 0 {
			return
		}
	}
}

// ignorePackets keeps the kernel from acknowledging data and keep-alive probes, so that the timeouts of TCP expire at the other side. Only
// the segments that begin or end a connection still arrive.
func ignorePackets(c *net.TCPConn) error {
	const (
		flagsAt     = 13 // in the TCP header
		finSynRst   = 0x07
		wholePacket = 1 << 30
	)
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: flagsAt},
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: finSynRst, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: wholePacket},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	return control(c, func(fd int) error {
		return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program)
	})
}

func control(c *net.TCPConn, do func(fd int) error) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) { err = do(int(fd)) })
	return errors.Join(controlErr, err)
}
