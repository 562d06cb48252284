package fleet

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"chaosctl/internal/stdlib/wait"
)

// Error reports an engine or a worker that cannot be used. It has no secret.
type Error struct{ Err error }

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

const (
	connectTimeout = 5 * time.Second
	// requestTimeout is short, because a request that a leader's death has swallowed is only repeated after it.
	requestTimeout = 3 * time.Second
	// electionTimeout is how long a cluster may be without a leader before a start is given up.
	electionTimeout = 20 * time.Second
	retryDelay      = 200 * time.Millisecond
)

// Conn is a connection to an engine. It reconnects by itself, also to other servers of a cluster.
type Conn struct {
	endpoint Endpoint
	nats     *nats.Conn
	js       jetstream.JetStream
	// files has a connection of its own, so that no heartbeat waits behind a program on a slow link.
	files  jetstream.JetStream
	closed chan struct{} // by Close, or because the engine no longer accepts the credentials
}

// Connect returns a connection to an engine that has all that campaigns need, or an *Error.
func Connect(ctx context.Context, e Endpoint) (*Conn, error) {
	c := &Conn{endpoint: e, closed: make(chan struct{})}
	d := &dialer{allowsRemote: e.UseTLS && e.hasCredentials(), aborted: make(chan struct{})}
	options, err := c.options(d)
	if err != nil {
		return nil, &Error{err}
	}
	abort := context.AfterFunc(ctx, d.abort)
	defer abort()
	c.nats, err = nats.Connect(e.String(), append(slices.Clip(options), nats.PingInterval(2*heartbeat), nats.ClosedHandler(func(*nats.Conn) { close(c.closed) }))...)
	if err != nil {
		return nil, c.explain(err)
	}
	bulk, err := nats.Connect(e.String(), append(options, nats.PingInterval(lease))...)
	if err != nil {
		c.Close()
		return nil, c.explain(err)
	}
	c.js, _ = jetstream.New(c.nats) // only options can fail
	c.files, _ = jetstream.New(bulk)
	if err := c.check(ctx); err != nil {
		c.Close()
		return nil, &Error{fmt.Errorf("the engine at %s %w", e, err)}
	}
	return c, nil
}

func (c *Conn) options(d *dialer) ([]nats.Option, error) {
	e := c.endpoint
	options := []nats.Option{
		nats.Name("chaosctl"), nats.SetCustomDialer(d), nats.Timeout(connectTimeout), nats.MaxReconnects(-1), nats.ReconnectWait(retryDelay),
		nats.ReconnectJitter(retryDelay, retryDelay), nats.MaxPingsOutstanding(2),
		nats.ReconnectBufSize(-1), // old heartbeats are of no use, and all else is repeated
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}), // the default prints; LastError has it
		nats.UserInfo(e.User, e.Password), nats.Token(e.Token),
	}
	if e.UseTLS {
		options = append(options, nats.Secure(&tls.Config{MinVersion: tls.VersionTLS12}))
	}
	files, err := e.fileOptions()
	return append(options, files...), err
}

// dialer keeps a connection without TLS and credentials on loopback. A cluster may advertise other addresses.
type dialer struct {
	allowsRemote bool
	aborted      chan struct{}
}

func (d *dialer) abort() { close(d.aborted) }

func (d *dialer) Dial(network, address string) (net.Conn, error) {
	if host, _, _ := net.SplitHostPort(address); !d.allowsRemote && !IsLoopback(host) {
		return nil, fmt.Errorf("%s is not on loopback, so it needs TLS and credentials", address)
	}
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	go func() {
		select {
		case <-d.aborted:
			cancel()
		case <-ctx.Done():
		}
	}()
	return new(net.Dialer).DialContext(ctx, network, address)
}

// explain names the cause of a failed connection, and the remedy.
func (c *Conn) explain(err error) error {
	text := strings.TrimPrefix(err.Error(), "nats: ")
	untrusted, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch lower := strings.ToLower(text); {
	case strings.Contains(lower, "authorization") || strings.Contains(lower, "authentication"):
		text = "it refuses the credentials: check the user and " + PasswordVariable + ", " + TokenVariable + " or --engine-creds"
		if !c.endpoint.hasCredentials() {
			text = "it needs credentials: give a user and set " + PasswordVariable + ", set " + TokenVariable + ", or use --engine-creds"
		}
	case isUntrusted:
		text = "its certificate is not trusted (" + untrusted.Err.Error() + "): check the host name and --engine-ca"
	case errors.Is(err, nats.ErrSecureConnWanted):
		text = "it does not offer TLS, which certificates, tls:// and addresses beyond loopback need"
	case strings.Contains(lower, "tls"):
		text = "the TLS handshake failed (" + text + "): check the certificate in --engine-cert and --engine-key"
	case c.endpoint.UseTLS && (errors.Is(err, io.EOF) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET)):
		text = "it has closed the connection (" + text + "): check the certificate in --engine-cert and --engine-key"
	case errors.Is(err, nats.ErrNoServers):
		text = "it is unreachable: the connection is refused"
	default:
		text = "it is unreachable, or no NATS server: " + text
	}
	return &Error{fmt.Errorf("cannot connect to the engine at %s: %s", c.endpoint, text)}
}

// The oldest version of nats-server that is supported. It is the first that can sync each write.
const minMajor, minMinor = 2, 10

func (c *Conn) check(ctx context.Context) error {
	if !c.nats.AuthRequired() && c.endpoint.Cert == "" {
		return errors.New("asks for no credentials, so anybody who reaches it could run programs on the workers: configure its authorization")
	}
	var major, minor int
	version := c.nats.ConnectedServerVersion()
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil || major < minMajor || major == minMajor && minor < minMinor {
		return fmt.Errorf("is too old: it is nats-server %s, and chaosctl needs %d.%d or later; chaosctl engine runs a current one", version, minMajor, minMinor)
	}
	return c.retry(ctx, electionTimeout, func(ctx context.Context) error {
		_, err := c.js.AccountInfo(ctx)
		if errors.Is(err, jetstream.ErrJetStreamNotEnabled) || errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount) {
			return permanent{errors.New("has no JetStream for this account: start it with --jetstream")}
		}
		if err != nil {
			return fmt.Errorf("does not answer requests to JetStream: %w", err)
		}
		return nil
	})
}

// Close sends what is buffered, and ends the connection.
func (c *Conn) Close() {
	if c.nats.IsConnected() {
		_ = c.nats.FlushTimeout(heartbeat) // others notice the silence
	}
	if c.files != nil {
		c.files.Conn().Close()
	}
	c.nats.Close()
	<-c.closed
}

// permanent marks an error that another attempt would get, too.
type permanent struct{ error }

func (p permanent) Unwrap() error { return p.error }

// retry repeats a request until it succeeds, and returns the last error after a time.
func (c *Conn) retry(ctx context.Context, limit time.Duration, request func(context.Context) error) error {
	return c.retrySlow(ctx, limit, requestTimeout, request)
}

// retrySlow is retry for a transfer. After a timeout it allows twice the time, because the link may be slow.
func (c *Conn) retrySlow(ctx context.Context, limit, timeout time.Duration, request func(context.Context) error) error {
	for deadline := time.Now().Add(limit); ; {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		err := request(attempt)
		if attempt.Err() != nil && timeout > requestTimeout {
			timeout *= 2
		}
		if cancel(); errors.Is(err, nats.ErrReconnectBufExceeded) {
			err = errors.New("the connection is lost")
		}
		for _, last := range []error{c.nats.LastError(), c.files.Conn().LastError()} {
			if err != nil && errors.Is(last, nats.ErrPermissionViolation) { // the request has only timed out
				return last
			}
		}
		if _, isPermanent := errors.AsType[permanent](err); err == nil || isPermanent || c.nats.IsClosed() || time.Now().After(deadline) || !wait.Sleep(ctx, retryDelay) {
			return err
		}
	}
}

// broadcast sends a value that may get lost.
func (c *Conn) broadcast(subject string, value any) {
	if text, err := json.Marshal(value); err == nil {
		_ = c.nats.Publish(subject, text)
	}
}

// subscribe passes on the values of a subject, one at a time, until the connection is closed. It ignores other messages.
func subscribe[T any](c *Conn, subject string, handle func(T)) error {
	_, err := c.nats.Subscribe(subject, func(m *nats.Msg) {
		var value T
		if json.Unmarshal(m.Data, &value) == nil {
			handle(value)
		}
	})
	return err
}
