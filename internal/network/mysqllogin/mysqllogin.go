// Package mysqllogin lets a password of MySQL 8 cross from one kind of socket to the other.
//
// The default plug-in, caching_sha2_password, sends a password in clear over a Unix socket or TLS. Over plain TCP, the client
// asks for the server's RSA key, and encrypts the password. Each side decides that by its own socket. So if a relay joins a client on TCP to
// a server on a Unix socket, the server takes the request for its key as the password, and denies access. A Bridge plays the missing part.
package mysqllogin

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1" //nolint:gosec // the protocol demands it
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"io"
	"slices"
	"sync"

	"chaosctl/internal/network/relay"
)

// Bridge joins clients to servers of MySQL or MariaDB.
type Bridge struct {
	key func() (*rsa.PrivateKey, error) // nil if the server is on TCP
}

// ToSocket returns a bridge to a server on a Unix socket. It admits clients on both kinds.
func ToSocket() Bridge {
	const bits = 2048
	return Bridge{key: sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, bits) })}
}

// ToTCP returns a bridge to a server on TCP, for clients on a Unix socket.
func ToTCP() Bridge { return Bridge{} }

// Join is relay.Join, and translates the password in the login.
func (b Bridge) Join(client, server relay.Stream) {
	l := login{Bridge: b, client: &peer{Stream: client}, server: &peer{Stream: server}}
	if err := l.run(); err != nil && !errors.Is(err, io.EOF) {
		relay.Reset(client)
		relay.Reset(server)
		return
	}
	relay.Join(client, server)
}

// peer counts the packets of one side, because a translation adds two on one side only.
type peer struct {
	relay.Stream
	sequence byte // of the next packet
}

func (p *peer) receive() ([]byte, error) {
	var header [4]byte
	if _, err := io.ReadFull(p, header[:]); err != nil {
		return nil, err
	}
	p.sequence = header[3] + 1
	header[3] = 0
	payload := make([]byte, binary.LittleEndian.Uint32(header[:]))
	_, err := io.ReadFull(p, payload)
	return payload, err
}

func (p *peer) send(payload []byte) error {
	header := binary.LittleEndian.AppendUint32(nil, uint32(len(payload))|uint32(p.sequence)<<24)
	p.sequence++
	_, err := p.Write(append(header, payload...))
	return err
}

func (p *peer) ask(payload []byte) ([]byte, error) {
	if err := p.send(payload); err != nil {
		return nil, err
	}
	return p.receive()
}

// The beginnings of packets from the server.
const (
	greeting      = "\x0a"
	moreData      = "\x01"
	isCached      = "\x01\x03" // an OK follows
	needsPassword = "\x01\x04"
	switchPlugin  = "\xfe"
)

const (
	keyRequest = "\x02" // of the client
	nonceSize  = 20
)

type login struct {
	Bridge
	client, server *peer
	nonce          []byte
}

// run passes the packets on in turn, until the login ends or TLS begins.
func (l *login) run() error {
	packet, err := l.server.receive()
	for err == nil {
		has := func(prefix string) bool { return bytes.HasPrefix(packet, []byte(prefix)) }
		if !has(greeting) && !has(moreData) && !has(switchPlugin) {
			return l.client.send(packet)
		}
		if string(packet) == isCached {
			if err = l.client.send(packet); err == nil {
				packet, err = l.server.receive()
			}
			continue
		}
		var reply []byte
		if reply, err = l.respond(packet); err != nil {
			return err
		}
		const sslRequestSize = 32
		if has(greeting) && len(reply) == sslRequestSize {
			return l.server.send(reply)
		}
		packet, err = l.server.ask(reply)
	}
	return err
}

// respond returns the client's reply to a packet, as the server expects it.
func (l *login) respond(packet []byte) ([]byte, error) {
	_, rest, _ := bytes.Cut(packet, []byte{0})
	switch {
	case string(packet[:1]) == greeting && len(rest) >= 43:
		l.nonce = slices.Concat(rest[4:12], rest[31:43]) // other fields lie between its parts
	case string(packet[:1]) == switchPlugin && len(rest) >= nonceSize:
		l.nonce = rest[:nonceSize]
	}
	reply, err := l.client.ask(packet)
	switch isClear := len(reply) > 1 && bytes.IndexByte(reply, 0) == len(reply)-1; {
	case err != nil || string(packet) != needsPassword || l.nonce == nil:
	case l.key != nil && string(reply) == keyRequest:
		return l.decrypt()
	case l.key == nil && isClear:
		return l.encrypt(reply)
	}
	return reply, err
}

func (l *login) decrypt() ([]byte, error) {
	key, err := l.key()
	if err != nil {
		return nil, err
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return nil, err
	}
	encrypted, err := l.client.ask(append([]byte(moreData), pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})...))
	if err != nil {
		return nil, err
	}
	masked, err := rsa.DecryptOAEP(sha1.New(), nil, key, encrypted, nil) //nolint:gosec // the protocol demands it
	return l.mask(masked), err
}

func (l *login) encrypt(password []byte) ([]byte, error) {
	response, err := l.server.ask([]byte(keyRequest))
	if err != nil {
		return nil, err
	}
	var parsed any
	if block, _ := pem.Decode(bytes.TrimPrefix(response, []byte(moreData))); block != nil {
		parsed, _ = x509.ParsePKIXPublicKey(block.Bytes)
	}
	key, isRSA := parsed.(*rsa.PublicKey)
	if !isRSA {
		return nil, errors.New("the server has sent no RSA key")
	}
	return rsa.EncryptOAEP(sha1.New(), rand.Reader, key, l.mask(password), nil) //nolint:gosec // the protocol demands it
}

// mask is its own inverse.
func (l *login) mask(password []byte) []byte {
	masked := slices.Clone(password)
	for i := range masked {
		masked[i] ^= l.nonce[i%nonceSize]
	}
	return masked
}
