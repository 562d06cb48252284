// Package ssh runs commands on hosts with the installed OpenSSH client. Without one, it uses a built-in client, which refuses the
// parts of ssh_config that it cannot follow. Both accept only host keys that are known.
package ssh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os/user"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/wait"
)

// The environment variables with secrets.
const (
	PasswordVariable   = userenv.SSHPassword   // for hosts
	passphraseVariable = userenv.SSHPassphrase // for key files
)

const (
	defaultTimeout = 10 * time.Second
	maxJumps       = 8
)

// Options say how to reach hosts. The zero value uses the files of the user. They hold no secret, so that a campaign can store them.
type Options struct {
	Config     string   `json:"config,omitempty"`      // replaces ~/.ssh/config and /etc/ssh/ssh_config
	Keys       []string `json:"keys,omitempty"`        // files that are tried before those of the configuration
	KnownHosts string   `json:"known_hosts,omitempty"` // replaces UserKnownHostsFile
	Home       string   `json:"home,omitempty"`        // the meaning of ~; by default $HOME, which child processes get as $CHAOSCTL_USER_HOME

	// Dial opens the connection to the first host; nil for this machine's network. It selects the built-in client.
	Dial func(ctx context.Context, network, address string) (net.Conn, error) `json:"-"`
}

// Destination is a host as the user names it: [user@]host[:port].
type Destination struct{ User, Host, Port string }

var destinationSyntax = regexp.MustCompile(`^(?:ssh://)?(?:(\w[\w.@$-]*)@)?(?:(\w[\w.-]*)|\[([[:xdigit:]:.]+)\])(?::(\d{1,5}))?$`)

// ParseDestination returns an error that does not quote a password.
func ParseDestination(text string) (Destination, error) {
	if at := strings.LastIndexByte(text, '@'); at >= 0 && strings.Contains(strings.TrimPrefix(text[:at], "ssh://"), ":") {
		return Destination{}, fmt.Errorf("the host %q has a password in its name: put it into %s", text[at+1:], PasswordVariable)
	}
	if name, host, _ := strings.Cut(text, "@"); net.ParseIP(text) != nil {
		return Destination{Host: text}, nil
	} else if strings.Contains(host, ":") && net.ParseIP(host) != nil {
		text = name + "@[" + host + "]"
	}
	m := destinationSyntax.FindStringSubmatch(text)
	if m == nil {
		return Destination{}, fmt.Errorf("invalid host %q: write HOST, USER@HOST or USER@HOST:PORT", text)
	}
	if port, _ := strconv.Atoi(m[4]); m[4] != "" && (port < 1 || port > 65535) {
		return Destination{}, fmt.Errorf("invalid host %q: the port must be from 1 to 65535", text)
	}
	return Destination{User: m[1], Host: m[2] + m[3], Port: m[4]}, nil
}

var errTooManyJumps = fmt.Errorf("ProxyJump names more than %d hosts in a row, or leads in a circle", maxJumps)

// jumpError leaves out the user, in which there may be a password.
func jumpError(destination string, err error) error {
	return fmt.Errorf("jump host %s: %w", destination[strings.LastIndexByte(destination, '@')+1:], err)
}

// dial logs in with the built-in client. It reaches the destination through the jump hosts, or else as its configuration says.
// Closing the client also closes the connections to them.
func (o Options) dial(ctx context.Context, destination string, jumps []string, depth int) (*ssh.Client, error) {
	if depth > maxJumps {
		return nil, errTooManyJumps
	}
	c, err := o.configure(destination)
	if err != nil {
		return nil, err
	}
	if len(jumps) == 0 {
		jumps = c.jumps()
	}
	if len(jumps) == 0 {
		return c.connect(ctx, o.firstHop(c))
	}
	last := jumps[len(jumps)-1]
	jump, err := o.dial(ctx, last, jumps[:len(jumps)-1], depth+1)
	if err != nil {
		return nil, jumpError(last, err)
	}
	client, err := c.connect(ctx, func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := jump.DialContext(ctx, network, address)
		if err != nil {
			return nil, fmt.Errorf("through %s: %w", last, err)
		}
		return tunnel{conn, jump}, nil
	})
	if err != nil {
		_ = jump.Close()
	}
	return client, err
}

// tunnel is a connection through a jump host.
type tunnel struct {
	net.Conn
	jump *ssh.Client
}

// Close does not wait for the jump host, which may be unreachable.
func (t tunnel) Close() error { return t.jump.Close() }

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

func (o Options) firstHop(c *config) dialFunc {
	if command := c.get("proxycommand"); command != "" && command != "none" {
		return func(context.Context, string, string) (net.Conn, error) { return c.startProxy(command) }
	}
	if o.Dial != nil {
		return o.Dial
	}
	return new(net.Dialer).DialContext
}

func (o Options) configure(destination string) (*config, error) {
	env, err := userenv.Load()
	if err != nil {
		return nil, err
	}
	c, err := o.newConfig(destination, env)
	if err != nil {
		return nil, err
	}
	err = c.load(o.Config)
	return c, err
}

// newConfig returns the settings that precede those of the files.
func (o Options) newConfig(destination string, env userenv.Environment) (*config, error) {
	d, err := ParseDestination(destination)
	if err != nil {
		return nil, err
	}
	c := &config{alias: d.Host, env: env, home: cmp.Or(o.Home, env.Get("CHAOSCTL_USER_HOME"), env.Get("HOME")), localUser: env.Get("USER"), values: map[string][]string{}}
	if account, err := user.Current(); err == nil {
		c.localUser, c.accountHome, c.home = account.Username, account.HomeDir, cmp.Or(c.home, account.HomeDir)
	}
	for keyword, value := range map[string]string{"user": d.User, "port": d.Port, "userknownhostsfile": o.KnownHosts} {
		if value != "" {
			c.set(keyword, value)
		}
	}
	c.set("identityfile", o.Keys...)
	return c, nil
}

func (c *config) connect(ctx context.Context, dial dialFunc) (*ssh.Client, error) {
	timeout, err := c.timeout()
	if err != nil {
		return nil, err
	}
	login := c.newLogin()
	defer login.close()
	methods := login.methods() // before the host's time begins: decrypting a key may take seconds
	ctx, cancel := wait.ResponseTimeout(ctx, timeout)
	defer cancel()
	address := c.address()
	keys, err := c.knownKeys()
	if err != nil {
		return nil, err
	}
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		if network, ok := errors.AsType[*net.OpError](err); ok {
			err = network.Err
		}
		return nil, fmt.Errorf("cannot connect to %s: %w", address, cmp.Or(context.Cause(ctx), err))
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	secured, channels, requests, err := ssh.NewClientConn(conn, address, &ssh.ClientConfig{
		User: c.user(), Auth: methods, HostKeyCallback: keys.check, HostKeyAlgorithms: keys.algorithms(),
	})
	if stop() && err == nil {
		return ssh.NewClient(secured, channels, requests), nil
	}
	_ = conn.Close()
	switch refused, isRefused := errors.AsType[hostKeyError](err); {
	case isRefused:
		return nil, refused
	case ctx.Err() != nil:
		return nil, fmt.Errorf("cannot log in at %s: %w", address, context.Cause(ctx))
	case keys.isVerified.Load():
		return nil, fmt.Errorf("cannot log in as %s: %s", c.user(), login.refusal())
	}
	if p, ok := conn.(*proxy); ok {
		err = p.explain(err)
	}
	return nil, fmt.Errorf("no SSH server answers at %s: %w", address, err)
}
