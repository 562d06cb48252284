package proxy

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync/atomic"
)

// side is the socket to a client or a server. Once the proxy has ended TLS there, Read and Write carry plain text.
type side struct {
	*net.TCPConn
	secure atomic.Pointer[session] // nil without TLS
}

type session struct {
	*tls.Conn
	config *tls.Config
	socket *replayer
}

// Read never returns both data and an error.
func (s *side) Read(buffer []byte) (int, error) {
	secure := s.secure.Load()
	if secure == nil {
		return s.TCPConn.Read(buffer)
	}
	n, err := secure.Read(buffer)
	if n > 0 {
		return n, nil // the next call repeats the error
	}
	if errors.Is(err, io.ErrUnexpectedEOF) { // the peer has closed its socket within a record
		return 0, io.EOF
	}
	return 0, err
}

func (s *side) Write(data []byte) (int, error) {
	if secure := s.secure.Load(); secure != nil {
		return secure.Write(data)
	}
	return s.TCPConn.Write(data)
}

func (s *side) CloseWrite() error {
	if secure := s.secure.Load(); secure != nil {
		_ = secure.CloseWrite() // the peer may have gone
	}
	return s.TCPConn.CloseWrite()
}

// endLike is CloseWrite after the end of the other side's data. It does not give a crash the look of an orderly end of TLS.
func (s *side) endLike(other *side) error {
	if secure := other.secure.Load(); secure != nil && secure.socket.hasEnded.Load() {
		return s.TCPConn.CloseWrite()
	}
	return s.CloseWrite()
}

// replayer is a socket whose first bytes have been read already.
type replayer struct {
	net.Conn
	unread   []byte
	hasEnded atomic.Bool
}

func (r *replayer) Read(buffer []byte) (int, error) {
	if len(r.unread) > 0 {
		n := copy(buffer, r.unread)
		r.unread = r.unread[n:]
		return n, nil
	}
	n, err := r.Conn.Read(buffer)
	r.hasEnded.Store(errors.Is(err, io.EOF))
	return n, err
}

// recorder is a socket that keeps what it reads, and writes nothing.
type recorder struct {
	net.Conn
	data *[]byte
}

func (r recorder) Read(buffer []byte) (int, error) {
	n, err := r.Conn.Read(buffer)
	*r.data = append(*r.data, buffer[:n]...)
	return n, err
}

func (recorder) Write(data []byte) (int, error) { return len(data), nil }
