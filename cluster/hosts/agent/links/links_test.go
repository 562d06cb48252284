//go:build integration

package links_test

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/hosts/agent/links"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/procs"
	"chaosctl/test/support/sshhosts"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// TestFilter makes this process node 0. It has connections to the nodes 1 and 2, which have the same address.
func TestFilter(t *testing.T) {
	host := sshhosts.New(t, 0).Client
	var filter *links.Filter
	var near, far [3]net.Conn // the ends of the connection to each node
	self, _ := procs.Identify(os.Getpid())
	topology := links.Topology{Endpoints: map[links.Endpoint]int{}}
	var chain *firewall.Active
	onHost := firewall.Firewall{Start: func(cmd *exec.Cmd) error { return host.Do(cmd.Start) }}
	err := host.Do(func() (err error) {
		for node := 1; node < 3; node++ {
			listener := must(net.Listen("tcp", "127.0.0.1:0"))
			defer listener.Close() //nolint:gocritic // each port must stay taken
			address := netip.MustParseAddrPort(listener.Addr().String())
			near[node], far[node] = must(net.Dial("tcp", address.String())), must(listener.Accept())
			topology.Endpoints[links.Endpoint{Address: address}] = node
		}
		filter = must(links.Open(func() map[int][]procs.ID { return map[int][]procs.ID{0: {self}} }))
		chain, err = onHost.Install(firewall.NewChain("00000000", 1, "mangle", false), func(outgoing bool) []string {
			return firewall.Diverting(topology.Diversions(false), outgoing, fmt.Sprint(filter.Queue()))
		})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	defer filter.Close() //nolint:errcheck // the network ends with the test
	receive := func(to net.Conn, size int, limit time.Duration) error {
		_ = to.SetReadDeadline(time.Now().Add(limit))
		_, err := io.ReadFull(to, make([]byte, size))
		return err
	}

	filter.Add(1, links.Effect{Links: []lab.Link{{From: 0, To: 1}}}, topology)
	fmt.Fprint(near[1], "x")
	for _, size := range []int{1, 2, 3, 4, 5, 100_000} { // the kernel pads some packets, and cuts others
		go near[2].Write(make([]byte, size)) //nolint:errcheck // the reader notices
		if err := receive(far[2], size, time.Minute); err != nil {
			t.Fatalf("%d bytes on another link: %v", size, err)
		}
	}
	if receive(far[1], 1, 100*time.Millisecond) == nil {
		t.Fatal("a byte has passed the cut link")
	}
	if dropped, _, _ := filter.Remove(1); dropped == 0 {
		t.Error("no packet counts as dropped")
	}
	if err := receive(far[1], 1, time.Minute); err != nil {
		t.Fatalf("after the heal: %v", err)
	}

	const delay = 100 * time.Millisecond
	filter.Add(2, links.Effect{Links: []lab.Link{{From: 2, To: 0}}, Delay: delay}, topology)
	began := time.Now()
	fmt.Fprint(far[2], "x")
	if err := receive(near[2], 1, time.Minute); err != nil || time.Since(began) < delay {
		t.Errorf("an answer took %v with the error %v, want at least %v", time.Since(began), err, delay)
	}
	filter.Remove(2)
	if _, leak, err := chain.Remove(); leak != "" || err != nil {
		t.Errorf("the removal reports %q and %v", leak, err)
	}
}
