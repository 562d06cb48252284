package plainlab

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/portguard"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func startOtherServer(t *testing.T) netip.AddrPort {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return netip.MustParseAddrPort(l.Addr().String())
}

func TestCheckRefusesOnlyAServerThatCouldGetRequests(t *testing.T) {
	t.Parallel()
	other := startOtherServer(t)
	binding := system.Binding{Port: int(other.Port())}
	place := Kind(system.Kind{Binding: func(int) (system.Binding, error) { return binding, nil }}, 3)
	if err := place.Check(t.Context()); err != nil {
		t.Errorf("with the same port at other addresses: %v", err)
	}
	binding.IgnoresHost = true
	err := place.Check(t.Context())
	if _, ok := errors.AsType[*lab.UnavailableError](err); !ok || !strings.Contains(err.Error(), other.String()) {
		t.Errorf("with nodes that listen on localhost: %v", err)
	}
}

func TestDialRefusesAnotherServerOnAnUndeclaredPort(t *testing.T) {
	t.Parallel()
	g := newGuard(nil, procs.NewFamily())
	_, err := portguard.Dial(portguard.With(t.Context(), g), &net.Dialer{}, startOtherServer(t).String())
	if _, ok := errors.AsType[*portguard.ConflictError](err); !ok || g.Err() == nil {
		t.Errorf("Dial: %v, and the lab has the error %v; want conflicts", err, g.Err())
	}
}

func TestFixedUDPPortIsAConflict(t *testing.T) {
	t.Parallel()
	socket, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(localhost(), 0)))
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	file, err := socket.File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	node := exec.Command("sleep", "600")
	node.ExtraFiles = []*os.File{file}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	defer node.Wait()
	defer node.Process.Kill()
	g := newGuard([]endpoint{{Binding: system.Binding{Port: socket.LocalAddr().(*net.UDPAddr).Port}}}, procs.NewFamily())
	g.checkUDP(0)
	if err := errors.Join(g.Err(), markOf(g.family, 0).Apply(node.Process.Pid)); err != nil {
		t.Fatalf("while another program has the port: %v", err)
	}
	g.checkUDP(0)
	if g.Err() == nil {
		t.Error("a node may keep a fixed port on localhost")
	}
}

func TestAccepts(t *testing.T) {
	t.Parallel()
	for bound, want := range map[string]bool{"0.0.0.0:80": true, "[::]:80": true, "127.77.0.1:80": true, "127.0.0.1:80": false, "0.0.0.0:81": false} {
		if got := accepts(procs.Listener{Address: netip.MustParseAddrPort(bound)}, netip.MustParseAddrPort("127.77.0.1:80")); got != want {
			t.Errorf("%s: %v, want %v", bound, got, want)
		}
	}
}
