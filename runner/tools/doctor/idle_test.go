//go:build integration

package doctor_test

import (
	"context"
	"net"
	"testing"
	"time"

	"chaosctl/runner/tools/doctor"
)

func TestIdleNodeConnectsToItsPeers(t *testing.T) {
	t.Chdir(t.TempDir()) // the node writes a file
	peer, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- doctor.ServeIdle(ctx, "127.0.0.1:0", []string{peer.Addr().String()}) }()
	conn, err := peer.Accept()
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	cancel()
	if err := <-ended; err != nil {
		t.Errorf("after the end of its context: %v", err)
	}
}
