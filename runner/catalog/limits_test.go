package catalog_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/cluster/systems/aimemory"
	"chaosctl/cluster/systems/etcd"
	"chaosctl/cluster/systems/nats"
	postgres "chaosctl/cluster/systems/postgres/adapter"
	"chaosctl/cluster/systems/redis"
)

// TestEndlessAnswers lists a node of each built-in system that sends a beginning, and then repeats a text.
func TestEndlessAnswers(t *testing.T) {
	t.Parallel()
	const (
		http     = "HTTP/1.1 200 OK\r\n\r\n"
		loggedIn = "R\x00\x00\x00\x08\x00\x00\x00\x00Z\x00\x00\x00\x05I"
		column   = "T\x00\x00\x00\x1a\x00\x01k\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x19\xff\xff\xff\xff\xff\xff\x00\x00"
	)
	mebi := strings.Repeat("x", 1<<20)
	ports := map[string]string{"ai-memory": "9077", "etcd": "2379", "redis": "6379", "nats": "4222", "postgres": "5432"}
	adapters := map[string]cluster.System{
		"ai-memory": aimemory.New(aimemory.Options{Timeout: time.Minute}), "etcd": etcd.New(etcd.Options{Timeout: time.Minute}),
		"redis":    redis.Kind(false).Open(system.Options{Timeout: time.Minute}).(*redis.Adapter),
		"nats":     nats.Kind().Open(system.Options{Timeout: time.Minute}).(*nats.Adapter),
		"postgres": postgres.New(postgres.Options{Timeout: time.Minute}),
	}
	for i, test := range []struct{ system, beginning, repeated, want string }{
		{"ai-memory", http, mebi, "the response is longer than the limit of 64 MiB"},
		{"etcd", http, mebi, "the response is longer than the limit of 64 MiB"},
		{"etcd", "HTTP/1.1 200 OK\r\nContent-Length: 20000\r\n\r\n", "[", "the response has more than the limit of 10000 levels"},
		{"redis", "", "*1\r\n", "the response has more than the limit of 16 levels"},
		{"redis", "", "*3000000\r\n", "the response has more than the limit of 4194304 values"},
		{"redis", "*100\r\n", "$1048576\r\n" + mebi + "\r\n", "the response is longer than the limit of 64 MiB"},
		{"nats", "PONG\r\n", "HMSG s 1 30 1048606\r\nNATS/1.0\r\nNats-Sequence: 1\r\n\r\n" + mebi + "\r\n", "the list is longer than the limit of 128 MiB"},
		{"postgres", loggedIn + column, "D\x00\x10\x00\x0a\x00\x01\x00\x10\x00\x00" + mebi, "the list is longer than the limit of 128 MiB"},
		{"postgres", loggedIn + column, "D\x10\x00\x00\x00", "a row is longer than the limit of 64 MiB"},
	} {
		host := fmt.Sprintf("127.91.0.%d", i+1)
		address := net.JoinHostPort(host, ports[test.system])
		repeat(t, address, test.beginning, test.repeated)
		if test.system != "ai-memory" {
			address = host
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		_, err := adapters[test.system].ReadAll(ctx, cluster.NodeConfig{Addresses: []string{address}}, "chaos")
		cancel()
		if limit, ok := errors.AsType[*cluster.LimitError](err); !ok || limit.Error() != test.want {
			t.Errorf("%s: error %.300v, want %q", test.system, err, test.want)
		}
	}
}

// repeat serves one connection until the client closes it.
func repeat(t *testing.T, address, beginning, repeated string) {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		for _, err = io.WriteString(conn, beginning); err == nil; {
			_, err = io.WriteString(conn, repeated)
		}
	}()
}
