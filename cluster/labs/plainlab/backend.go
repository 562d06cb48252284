package plainlab

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/internal/network/relay"
)

// backend is a place at which a private server listens, and which other users cannot use.
type backend interface {
	// probe returns an error unless the server listens.
	probe(ctx context.Context) error
	// connect opens a connection for a client, to whom it may write the server's greeting.
	connect(client io.Writer) (relay.Stream, error)
}

// backendsOf returns those of a node by the ports that lead to them.
func (l *plainLab) backendsOf(n cluster.NodeConfig) map[int]backend {
	e := l.endpoints[n.Index]
	all := map[int]backend{e.port(): socketBackend(filepath.Join(n.Dir, e.Socket))}
	if e.usesTLS() {
		address := e.at(e.port() + system.TLSPortOffset)
		all[e.port()] = tlsBackend{address, e.TLS, l.certificate.client, func() bool { return l.listensOn(n.Index, address) }}
	}
	for port, socket := range e.OtherSockets {
		all[port] = socketBackend(filepath.Join(n.Dir, socket))
	}
	return all
}

// socketBackend is the path of a Unix socket.
type socketBackend string

func (b socketBackend) probe(ctx context.Context) error {
	conn, err := b.dial(ctx)
	if err != nil {
		return fmt.Errorf("the node does not listen on its Unix socket %s: %w", filepath.Base(string(b)), err)
	}
	return conn.Close()
}

func (b socketBackend) connect(io.Writer) (relay.Stream, error) { return b.dial(context.Background()) }

// dial goes through a descriptor of the folder, because the path of a Unix socket has at most 107 bytes.
func (b socketBackend) dial(ctx context.Context) (*net.UnixConn, error) {
	dir, err := os.OpenFile(filepath.Dir(string(b)), unix.O_PATH, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	short := fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(string(b)))
	return new(net.Dialer).DialUnix(ctx, "unix", nil, &net.UnixAddr{Name: short, Net: "unix"})
}

// tlsBackend is a port that demands the certificate of the lab.
type tlsBackend struct {
	address netip.AddrPort
	mode    system.TLSMode
	config  *tls.Config
	listens func() bool // without a connection, which the server would log as a failed handshake
}

func (b tlsBackend) probe(context.Context) error {
	if !b.listens() {
		return fmt.Errorf("no process of the node listens on %v", b.address)
	}
	return nil
}

// connect has no time limit, because the client of a paused server must wait too.
func (b tlsBackend) connect(client io.Writer) (relay.Stream, error) {
	conn, err := net.DialTCP("tcp4", nil, net.TCPAddrFromAddrPort(b.address))
	if err != nil {
		return nil, err
	}
	var greeting []byte
	if b.mode == system.TLSAfterNATSInfo {
		greeting, err = readNATSInfo(conn)
	}
	server := tls.Client(conn, b.config)
	if err == nil {
		err = server.HandshakeContext(context.Background())
	}
	if err == nil {
		_, err = client.Write(greeting)
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return server, nil
}

// readNATSInfo returns the first line of a server without its demand for TLS. Nothing follows that line before the handshake.
func readNATSInfo(server io.Reader) ([]byte, error) {
	line, err := bufio.NewReader(server).ReadBytes('\n')
	if err != nil {
		return nil, err
	}
	var info map[string]json.RawMessage
	if err := json.Unmarshal(bytes.TrimPrefix(line, []byte("INFO ")), &info); err != nil {
		return nil, err
	}
	delete(info, "tls_required")
	delete(info, "tls_verify")
	text, err := json.Marshal(info)
	return fmt.Appendf(nil, "INFO %s\r\n", text), err
}
