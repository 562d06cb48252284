package links

import (
	"net/netip"
	"testing"
	"time"

	"chaosctl/cluster/lab"
)

func TestCutFollowsContainer(t *testing.T) {
	from := func(address string) packet {
		return packet{isHandshake: true, from: netip.MustParseAddrPort(address + ":40000"), to: netip.MustParseAddrPort("10.0.0.1:80")}
	}
	old, client, moved := from("10.0.0.2"), from("10.0.0.3"), from("10.0.0.4")
	for _, isLate := range []bool{false, true} {
		e := &activeEffect{Effect: Effect{Links: []lab.Link{{From: 1, To: 0}}}, strangers: map[netip.Addr]stranger{}}
		want := func(c Container, dropped, passed packet) {
			t.Helper()
			if e.update(Topology{Container: &c}); !e.selects(dropped, nil) || e.selects(passed, nil) {
				t.Errorf("%+v must drop %v and pass %v", c, dropped.from, passed.from)
			}
		}
		want(Container{Peers: map[netip.Addr]int{old.from.Addr(): 1}}, old, client)
		want(Container{Away: []int{1}}, moved, client)
		if isLate && e.quarantines(moved, time.Now().Add(quarantine)) {
			t.Error("the quarantine does not end")
		}
		want(Container{Peers: map[netip.Addr]int{moved.from.Addr(): 1}}, moved, old)
		if (e.leak != "") != isLate {
			t.Errorf("late %v: leak %q", isLate, e.leak)
		}
	}
}
