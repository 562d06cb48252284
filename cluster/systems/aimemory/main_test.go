package aimemory_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/systems/aimemory"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func newAdapter(t *testing.T, timeout time.Duration) *aimemory.Adapter {
	t.Helper()
	a := aimemory.New(aimemory.Options{Binary: "ai-memory", Timeout: timeout})
	t.Cleanup(a.CloseIdle)
	return a
}

// nodeAt returns a node that listens at an address.
func nodeAt(address string) cluster.NodeConfig {
	return cluster.NodeConfig{Addresses: []string{address}}
}

func serve(t *testing.T, handler http.HandlerFunc) cluster.NodeConfig {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return nodeAt(server.Listener.Addr().String())
}
