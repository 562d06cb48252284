//go:build integration

package sandbox_test

import (
	"context"
	"net"
	"slices"
	"testing"

	"chaosctl/cluster/sandbox"
)

func TestResolverAddressOfDocker(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 2)
		if _, err := n.ServeAliases([][]string{{"web"}, {"db"}}); err != nil {
			t.Fatal(err)
		}
		lookUp := func(node int, protocol, name string) ([]string, error) {
			resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (conn net.Conn, err error) {
				err = n.Do(ctx, node, func() (err error) {
					conn, err = net.Dial(protocol, "127.0.0.11:53")
					return err
				})
				return conn, err
			}}
			return resolver.LookupHost(t.Context(), name)
		}
		var service net.PacketConn
		err := n.Do(t.Context(), 0, func() (err error) {
			service, err = net.ListenPacket("udp4", ":53")
			return err
		})
		if err != nil {
			t.Fatalf("a service cannot use port 53: %v", err)
		}
		defer service.Close()
		if _, err := n.FailLookups([]sandbox.Link{{From: 1, To: 0}}, sandbox.NoSuchName); err != nil {
			t.Fatal(err)
		}
		for _, protocol := range []string{"udp", "tcp"} {
			if got, err := lookUp(0, protocol, "db."); !slices.Equal(got, []string{n.Address(1)}) {
				t.Errorf("%s: db is %v, %v", protocol, got, err)
			}
			if got, err := lookUp(1, protocol, "web."); err == nil {
				t.Errorf("%s: web is %v despite the fault", protocol, got)
			}
		}
	})
}
