//go:build integration

package sandbox_test

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/sandbox"
)

func TestOnlyCarriedDataIsAcknowledged(t *testing.T) {
	withAndWithoutProxy(t, func(t *testing.T, n twoNodes) {
		out := []sandbox.Link{{From: 0, To: 1}}
		back := []sandbox.Link{{From: 1, To: 0}}
		onPort := n.Traffic(sandbox.PortRange{First: 1, Last: 1}, sandbox.PortRange{First: 19000, Last: 19100})
		for name, impair := range map[string]func() (*sandbox.Impairment, error){
			"cut":       func() (*sandbox.Impairment, error) { return onPort.Cut(t.Context(), out) },
			"loss":      func() (*sandbox.Impairment, error) { return n.Lose(t.Context(), out, 1) },
			"loss back": func() (*sandbox.Impairment, error) { return n.Lose(t.Context(), back, 1) },
			"rate":      func() (*sandbox.Impairment, error) { return onPort.Throttle(t.Context(), out, 8) },
			"delay":     func() (*sandbox.Impairment, error) { return onPort.Delay(t.Context(), out, time.Minute, 0) },
		} {
			client, _ := n.connect()
			raw, _ := client.(*net.TCPConn).SyscallConn()
			raw.Control(func(fd uintptr) { unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 1) })
			impairment, err := impair()
			n.must(err)
			n.send(client)
			if err := receive(client, patience); !errors.Is(err, syscall.ETIMEDOUT) {
				t.Errorf("%s: got %v, want the timeout of TCP", name, err)
			}
			heal(t, impairment)
			if dropped(t, impairment) == 0 {
				t.Errorf("%s: no packet was counted", name)
			}
		}
	})
}
