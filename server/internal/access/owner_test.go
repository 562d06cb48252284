package access_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"chaosctl/internal/network/owner"
	"chaosctl/server/internal/access"
)

// remoteConn is a connection whose other end is not on this machine.
type remoteConn struct {
	net.Conn
	local, remote string
}

func tcpAddress(ip string) net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(ip), 9))
}

func (c remoteConn) LocalAddr() net.Addr  { return tcpAddress(c.local) }
func (c remoteConn) RemoteAddr() net.Addr { return tcpAddress(c.remote) }

// ownConn returns the server's end of a connection of this process.
func ownConn(t *testing.T) net.Conn {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func TestAuthorizeSender(t *testing.T) {
	t.Parallel()
	own, other := ownConn(t), remoteConn{local: "192.0.2.1", remote: "192.0.2.2"}
	for name, test := range map[string]struct {
		keys []string
		conn net.Conn
		key  string
		want bool
	}{
		"owner":                         {nil, own, "", true},
		"unknown socket on loopback":    {nil, remoteConn{local: "127.0.0.1", remote: "127.0.0.2"}, "", false},
		"other machine":                 {nil, other, "", false},
		"other machine with a key":      {nil, other, "any", false},
		"other host of a sandbox":       {nil, remoteConn{local: "198.18.0.1", remote: "198.18.0.254"}, "", true},
		"sandbox, server on IPv6":       {nil, remoteConn{local: "::ffff:198.18.0.1", remote: "::ffff:198.18.0.2"}, "", true},
		"unknown socket of a sandbox":   {nil, remoteConn{local: "198.18.0.1", remote: "198.18.0.1"}, "", false},
		"only the client in a sandbox":  {nil, remoteConn{local: "192.0.2.1", remote: "198.18.0.2"}, "", false},
		"only the server in a sandbox":  {nil, remoteConn{local: "198.18.0.1", remote: "198.18.1.2"}, "", false},
		"owner without the key":         {[]string{"a", "b"}, own, "", false},
		"owner with another key":        {[]string{"a", "b"}, own, "c", false},
		"other machine without the key": {[]string{"a", "b"}, other, "", false},
		"other machine with the key":    {[]string{"a", "b"}, other, "b", true},
	} {
		credentials, err := access.Load(access.Config{APIKeys: test.keys}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		ctx := context.WithValue(owner.WithConn(t.Context(), test.conn), http.LocalAddrContextKey, test.conn.LocalAddr())
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/api/v1/cluster/stream", nil)
		r.RemoteAddr = test.conn.RemoteAddr().String()
		r.Header.Set("X-API-Key", test.key)
		r.Header.Set("X-Forwarded-For", "127.0.0.1")
		if err := credentials.AuthorizeSender(r); (err == nil) != test.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
