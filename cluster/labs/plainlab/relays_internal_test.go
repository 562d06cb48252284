package plainlab

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/each"
)

// If the relays drew their slots on their own, 100 nodes would share about ten with them.
func TestRelaysHaveOtherSlotsThanNodes(t *testing.T) {
	t.Parallel()
	var claims claim.Set
	defer claims.Release()
	nodes, relays, err := claimEndpoints(t.Context(), &claims, system.Kind{}, 100)
	taken := each.Unique(each.Map(slices.Concat(nodes, relays), func(e endpoint) int { return e.slot }))
	if err != nil || len(nodes) != 100 || len(taken) != 200 {
		t.Errorf("%d nodes and their relays have %d slots: %v", len(nodes), len(taken), err)
	}
}

// TestRoutes has a node at 127.77.0.2:20010, whose relay is at 127.77.0.5:20040.
func TestRoutes(t *testing.T) {
	t.Parallel()
	takesPort := system.Binding{TakesPort: true}
	for _, c := range []struct {
		binding system.Binding
		bound   string
		want    []string
	}{
		{takesPort, "127.77.0.2:20010", []string{"127.77.0.5:20040 127.77.0.2:20010"}},
		{takesPort, "0.0.0.0:20011", []string{"127.77.0.5:20041 127.77.0.2:20011", "127.0.0.1:20041 127.0.0.1:20011"}},
		{takesPort, "127.77.0.2:30010", []string{"127.77.0.5:30010 127.77.0.2:30010", "127.77.0.5:30040 127.77.0.2:30010"}},
		{takesPort, "127.77.0.2:65530", []string{"127.77.0.5:65530 127.77.0.2:65530"}},
		{takesPort, "0.0.0.0:40000", nil},
		{system.Binding{Port: 5432}, "127.77.0.2:5432", []string{"127.77.0.5:5432 127.77.0.2:5432"}},
		{system.Binding{TakesPort: true, IgnoresHost: true}, "[::]:20010", []string{"127.0.0.1:20040 127.0.0.1:20010"}},
	} {
		r := newRelays([]endpoint{{c.binding, 1}}, []endpoint{{c.binding, 4}})
		got := each.Map(r.routesTo(0, netip.MustParseAddrPort(c.bound)), func(way route) string { return fmt.Sprint(way.from, " ", way.to) })
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v at %s: %v, want %v", c.binding, c.bound, got, c.want)
		}
	}
}

func TestConnectionPassesEachInterception(t *testing.T) {
	t.Parallel()
	sign := func(name string) *handler {
		return new(func(conn *net.TCPConn, _ int, dial dialFunc) {
			conn.Write([]byte(name + " "))
			if server, err := dial(t.Context()); err == nil {
				relay.Join(conn, server)
			}
		})
	}
	dialServer := func(ctx context.Context) (*net.TCPConn, error) {
		near, far, err := relay.Pair(ctx)
		if err == nil {
			far.Write([]byte("server"))
			far.Close()
		}
		return near, err
	}
	client, accepted, err := relay.Pair(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	client.CloseWrite()
	pass(accepted, 0, []*handler{sign("first"), sign("second")}, dialServer)
	if got, err := io.ReadAll(client); string(got) != "first second server" {
		t.Errorf("got %q, %v", got, err)
	}
}
