package freeport_test

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"chaosctl/test/support/freeport"
)

func TestNew(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	address := fmt.Sprint("127.0.0.1:", port)
	if conn, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dialling %s before a server listens: %v, %v; want a refused connection", address, conn, err)
	}
	for range 2 { // a server may restart
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
		l.Close()
	}
}

// TestReserved checks the ports that the kernel chooses for other listeners. By chance, about 35 would be reserved ones.
func TestReserved(t *testing.T) {
	reserved := map[int]bool{}
	for range 1000 {
		reserved[freeport.New(t)] = true
	}
	if len(reserved) != 1000 {
		t.Errorf("%d different ports, want 1000", len(reserved))
	}
	for range 1000 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		if port := l.Addr().(*net.TCPAddr).Port; reserved[port] {
			t.Fatalf("the kernel chose the reserved port %d", port)
		}
	}
}
