package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
)

// outsideEnv has the descriptor over which a sandbox asks its parent for a server of the host that the user has allowed.
const outsideEnv = "CHAOSCTL_SANDBOX_OUTSIDE_FD"

const (
	lookupRequest  = "lookup"
	serverRequest  = "server"
	outsideTimeout = 5 * time.Second
	maxMessage     = 8 << 10
)

// serveOutside gives a command that descriptor, which the caller closes after the start. The service ends with the command.
func serveOutside(cmd *exec.Cmd) (theirs *os.File, _ error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	theirs = os.NewFile(uintptr(ends[1]), "outside")
	cmd.ExtraFiles = append(cmd.ExtraFiles, theirs)
	cmd.Env = append(cmd.Environ(), fmt.Sprint(outsideEnv, "=", unix.Stderr+len(cmd.ExtraFiles)))
	go func() {
		defer unix.Close(ends[0]) //nolint:errcheck // it has no data
		for {
			request, _, err := receive(ends[0])
			if err != nil || respond(ends[0], request) != nil {
				return
			}
		}
	}()
	return theirs, nil
}

// respond takes a request such as "tcp 192.0.2.1:443" or "lookup example.com". Its response is never empty, which would mean the end.
func respond(channel int, request string) error {
	ctx, cancel := context.WithTimeout(context.Background(), outsideTimeout)
	defer cancel()
	kind, target, _ := strings.Cut(request, " ")
	say := func(text string) error { return unix.Sendmsg(channel, []byte(" "+text), nil, nil, unix.MSG_NOSIGNAL) }
	switch kind {
	case lookupRequest:
		addresses, _ := net.DefaultResolver.LookupHost(ctx, target) // the service reports a name without any
		return say(strings.Join(addresses, " "))
	case serverRequest:
		return say(strconv.FormatBool(hasServer(target)))
	}
	conn, err := new(net.Dialer).DialContext(ctx, kind, target)
	if err != nil {
		return say(err.Error())
	}
	defer conn.Close()
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) {
		err = unix.Sendmsg(channel, []byte(" "), unix.UnixRights(int(fd)), nil, unix.MSG_NOSIGNAL)
	})
	return errors.Join(controlErr, err)
}

func hasServer(target string) bool {
	if address, err := netip.ParseAddrPort(target); err == nil {
		return slices.ContainsFunc(procs.TCPListeners(), func(l procs.Listener) bool { return l.Address.Port() == address.Port() })
	}
	info, err := os.Stat(target)
	return err == nil && info.Mode().Type() == os.ModeSocket
}

// receive returns one message, and the descriptors that came with it.
func receive(channel int) (text string, descriptors []int, err error) {
	data := make([]byte, maxMessage)
	attached := make([]byte, unix.CmsgSpace(4))
	var size, attachedSize int
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		size, attachedSize, _, _, err = unix.Recvmsg(channel, data, attached, unix.MSG_CMSG_CLOEXEC)
	}
	if err != nil || size == 0 {
		return "", nil, errors.Join(net.ErrClosed, err)
	}
	messages, err := unix.ParseSocketControlMessage(attached[:attachedSize])
	if len(messages) > 0 {
		descriptors, err = unix.ParseUnixRights(&messages[0])
	}
	return string(data[:size]), descriptors, err
}

// Outside is the way from a sandbox to the network of the host. It is safe for concurrent use.
type Outside struct {
	mu sync.Mutex // one request waits at a time
}

func outsideChannel() int {
	channel, err := strconv.Atoi(os.Getenv(outsideEnv))
	if err != nil {
		return -1
	}
	return channel
}

func (o *Outside) ask(kind, target string) (response string, descriptors []int, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := unix.Sendmsg(outsideChannel(), []byte(kind+" "+target), nil, nil, unix.MSG_NOSIGNAL); err != nil {
		return "", nil, err
	}
	return receive(outsideChannel())
}

// Dial returns the descriptor of a socket that the parent has connected.
func (o *Outside) Dial(network, address string) (int, error) {
	response, descriptors, err := o.ask(network, address)
	if len(descriptors) == 0 {
		return 0, errors.Join(errors.New(response), err)
	}
	return descriptors[0], nil
}

// Lookup returns the addresses that a name has on the host.
func (o *Outside) Lookup(name string) (all []netip.Addr) {
	response, _, _ := o.ask(lookupRequest, name) // without a parent, there are none
	for text := range strings.FieldsSeq(response) {
		if address, err := netip.ParseAddr(text); err == nil {
			all = append(all, address)
		}
	}
	return all
}

// HasServer reports whether the host has a socket at a path, or listens on the TCP port of an address.
func (o *Outside) HasServer(address string) bool {
	response, _, _ := o.ask(serverRequest, address) // likewise
	return strings.TrimSpace(response) == "true"
}

// IsInside reports whether an address belongs to the network of the nodes, or to their name server.
func IsInside(address netip.Addr) bool {
	ip := net.IP(address.AsSlice())
	return subnet(hubHost).Contains(ip) || ip.Equal(resolverAddress()) || ip.IsMulticast() || ip.Equal(net.IPv4bcast)
}
