//go:build integration

package links

import (
	"net/netip"
	"testing"
	"time"

	"chaosctl/cluster/lab"
)

func TestCutFollowsContainer(t *testing.T) {
	from := func(address string) packet {
		return packet{isHandshake: true, opens: true, from: netip.MustParseAddrPort(address + ":40000"), to: netip.MustParseAddrPort("10.0.0.1:80")}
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

func TestSilentServerMayBeTheReturningNode(t *testing.T) {
	response := packet{isHandshake: true, from: netip.MustParseAddrPort("10.96.0.2:80"), to: netip.MustParseAddrPort("10.0.0.1:40000")}
	for silence, isDropped := range map[time.Duration]bool{time.Hour: true, -time.Hour: false} {
		e := &activeEffect{Effect: Effect{Links: []lab.Link{{From: 1, To: 0}}}, strangers: map[netip.Addr]stranger{}}
		e.update(Topology{Container: &Container{}})
		e.quarantines(response, time.Now().Add(-silence))
		if e.update(Topology{Container: &Container{Away: []int{1}}}); e.selects(response, nil) != isDropped {
			t.Errorf("after %v of silence: dropped is not %v", silence, isDropped)
		}
	}
}
