package keyring

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/network/redirect"
	"chaosctl/internal/stdlib/wait"
)

const (
	maxPins     = 4096
	searchLimit = 2 * time.Second
	// settleLimit bounds the wait for a caller to fall asleep. curl loads its authorities only after it has sent its first message.
	settleLimit = 50 * time.Millisecond
)

type pin struct {
	process procs.ID
	server  [sha256.Size]byte
}

// Knows reports whether a process that has begun a handshake knows the certificate of its server, or one of some other issuers.
//
// A handshake does not show what a client will accept, and a failed one cannot be taken back. But a client can only insist on a
// certificate that it knows in advance. Suppose that a mock has signed its own certificate. A client with verify="mock.pem" then has the
// name of that issuer in its memory, and one that compares fingerprints has the fingerprint. A client with verify=False has neither, and
// nor has one that trusts only the usual authorities. Both accept a certificate of the test authority. So does a client that knows the
// mock's certificate from a variable such as SSL_CERT_FILE, because that file has the authority too.
func (k *Keyring) Knows(ctx context.Context, pid int, chain []*x509.Certificate, issuers [][]byte) (bool, error) {
	process, lives := procs.Identify(pid)
	if !lives {
		return false, errors.New("the process of the caller is unknown")
	}
	id := pin{process, sha256.Sum256(chain[0].Raw)}
	k.mu.Lock()
	knows, isCached := k.pins[id]
	k.mu.Unlock()
	if isCached {
		return knows, nil
	}
	var err error
	if len(issuers) > 0 || !k.trustsByVariable(pid, chain) {
		awaitSleep(ctx, pid)
		limited, cancel := context.WithTimeout(ctx, searchLimit)
		defer cancel()
		knows, err = procs.HasInMemory(limited, pid, append(tracesOf(chain), issuers...))
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.pins) == maxPins {
		clear(k.pins)
	}
	if errors.Is(err, context.DeadlineExceeded) { // each further search would take as long
		knows, err = true, nil
	}
	if err == nil {
		k.pins[id] = knows
	}
	return knows, err
}

// trustsByVariable reports whether a process accepts a chain through a file that Trust has extended.
func (k *Keyring) trustsByVariable(pid int, chain []*x509.Certificate) bool {
	dir := fmt.Sprint("/proc/", pid)
	text, _ := procs.ReadFile(dir + "/environ") // the search reports a process that cannot be read
	env := userenv.Environment(strings.Split(text, "\x00"))
	program, _ := os.Readlink(dir + "/exe")
	isNode := slices.Contains([]string{"node", "nodejs", "bun"}, filepath.Base(program))
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	paths := map[string]bool{}
	for _, name := range bundleVariables() {
		if (name == nodeVariable) == isNode {
			paths[env.Get(name)] = true
		}
	}
	for path := range paths {
		if bundle, _ := os.ReadFile(dir + "/root/" + path); bytes.HasSuffix(bundle, k.Authority()) {
			options.Roots.AppendCertsFromPEM(bundle)
		}
	}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(options)
	return err == nil
}

func awaitSleep(ctx context.Context, pid int) {
	ctx, cancel := context.WithTimeout(ctx, settleLimit)
	defer cancel()
	for {
		states, _ := procs.ThreadStates(pid) // the search reports a process that has ended
		if !bytes.ContainsAny(states, "RD") || !wait.Sleep(ctx, time.Millisecond) {
			return
		}
	}
}

// tracesOf returns the forms in which programs keep the certificates that they expect.
func tracesOf(chain []*x509.Certificate) (traces [][]byte) {
	const prefixSize = 12 // bytes of a fingerprint
	for _, c := range chain {
		traces = append(traces, c.RawIssuer)
	}
	ofCertificate := sha256.Sum256(chain[0].Raw)
	ofKey := sha256.Sum256(chain[0].RawSubjectPublicKeyInfo)
	prefix := ofCertificate[:prefixSize]
	for _, text := range []string{
		string(prefix), fmt.Sprintf("%x", prefix), fmt.Sprintf("%X", prefix), strings.ReplaceAll(fmt.Sprintf("% X", prefix), " ", ":"),
		base64.StdEncoding.EncodeToString(ofKey[:prefixSize]),
		strings.Split(string(encodePEM(chain[0].Raw)), "\n")[1], // the line with the serial number
	} {
		traces = append(traces, []byte(text))
	}
	return traces
}

// ends identifies a connection within a lab.
type ends struct{ from, to netip.AddrPort }

// Forward lets CallerOf follow a connection that chaosctl has opened for a client. The keyring may be nil.
func (k *Keyring) Forward(client, opened *net.TCPConn) (forget func()) {
	if k == nil {
		return func() {}
	}
	key := ends{opened.LocalAddr().(*net.TCPAddr).AddrPort(), opened.RemoteAddr().(*net.TCPAddr).AddrPort()}
	k.clients.Store(key, client)
	return func() { k.clients.CompareAndDelete(key, client) }
}

// CallerOf returns the process at the other end of a connection, which may have been redirected in another network namespace, or 0.
func (k *Keyring) CallerOf(conn *net.TCPConn) (pid int) {
	to, err := redirect.Destination(conn)
	if err != nil {
		to = conn.LocalAddr().(*net.TCPAddr).AddrPort()
	}
	if client, isForwarded := k.clients.Load(ends{conn.RemoteAddr().(*net.TCPAddr).AddrPort(), to}); isForwarded {
		return k.CallerOf(client.(*net.TCPConn))
	}
	var peer procs.Connection
	var isOpen bool
	var thread sync.WaitGroup
	thread.Go(func() {
		runtime.LockOSThread() // and never unlock it, so that the thread, which stays in the namespace, ends
		enterNetworkOf(conn)
		peer, isOpen = procs.FindConnection(conn.RemoteAddr().(*net.TCPAddr).AddrPort(), to)
	})
	thread.Wait()
	if isOpen {
		pid, _ = k.holders.Find(peer, func(pid int) bool { return pid != os.Getpid() })
	}
	return pid
}

// enterNetworkOf does nothing without the privilege. The connection is then in the network of this process anyway.
func enterNetworkOf(conn *net.TCPConn) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		if namespace, err := unix.IoctlRetInt(int(fd), unix.SIOCGSKNS); err == nil {
			_ = unix.Setns(namespace, unix.CLONE_NEWNET)
			_ = unix.Close(namespace)
		}
	})
}
