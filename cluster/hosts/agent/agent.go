// Package agent acts on a host, over SSH, in a pod or as a child process. The agent is this executable. It writes how to undo a fault before it
// injects it, and holds a lease. If the session ends, the lease lapses or the agent is killed, the agent or its guardian heals.
package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"sync"
	"time"

	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/hosts/agent/journal"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/cluster/hosts/ssh"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/internal/stdlib/wait"
)

// Defaults and limits of Options.
const (
	DefaultLease = 10 * time.Second
	MinLease     = time.Second
	MaxLease     = time.Hour
	DefaultDir   = "/var/lib/chaosctl-host"
)

// sudoPasswordVariable names the environment variable with the password for sudo. By default, it is that for SSH.
const sudoPasswordVariable = "CHAOSCTL_SUDO_PASSWORD" //nolint:gosec // it is a name

// Options say how agents run. They hold no secret, so that a campaign can store them.
type Options struct {
	SSH   ssh.Options   `json:"ssh,omitzero"`
	Lease time.Duration `json:"lease,omitempty"` // within which a host is clean after the last contact
	Dir   string        `json:"dir,omitempty"`   // on the hosts, for programs, journals and the data of nodes

	Secrets secret.Values `json:"-"` // that journaled commands may contain
}

// Parts of the lease. The caller gives up before the guardian acts, so that it never trusts a fault that was healed without it.
func renewalInterval(lease time.Duration) time.Duration  { return lease / 20 }
func callerPatience(lease time.Duration) time.Duration   { return lease * 6 / 10 }
func guardianPatience(lease time.Duration) time.Duration { return lease * 8 / 10 }

// Patience returns the silence after which a caller must give its faults up, so that they end within the lease.
func (o Options) Patience() time.Duration { return callerPatience(o.settings().Lease) }

// Command and the types beside it are the arguments and results of an agent.
//
//nolint:revive // the types that they stand for have the comments
type (
	Command   = hostcmd.Command
	ProcessID = procs.ID
	Process   = procs.Process
	Listener  = procs.Listener
	Rule      = firewall.Rule
	Flow      = firewall.Flow
	Undo      = journal.Undo
)

// Info describes the host of an agent.
type Info struct {
	Identity   journal.Host // equal for two names of one host
	Kernel     string       // as uname -r prints it
	IsRoot     bool
	Addresses  []netip.Addr // of its interfaces
	Executable string       // the agent's own
	WorkDir    string       // for files that end with the session
}

// IsThisHost reports whether the agent shares the network of the caller.
func (i Info) IsThisHost() bool { return i.Identity == journal.ThisHost() }

// Agent is a session on one host. It is safe for concurrent use. The errors of its methods name the host.
type Agent struct {
	Info
	Name    string           // of the host, as the user gave it
	Control firewall.Control // the SSH connection as the host sees it; zero on this host

	healCommand string
	secrets     secret.Values
	client      *wire.Client
	end         context.CancelCauseFunc
	cause       func() error
	done        <-chan struct{}
	ended       chan struct{} // closed when the stream has ended
	released    chan struct{} // closed when the process or the connection is gone
	close       func() error
}

// stream leads to the process of an agent.
type stream struct {
	in      io.Writer
	out     io.Reader
	release func() // ends both directions at once
}

// LostError reports that a session has ended before Close. The host heals itself.
type LostError struct {
	Host, Reason string
	Lease        time.Duration

	healCommand string
}

func (e *LostError) Error() string {
	return fmt.Sprintf("host %s: %s; it heals its faults within %v, and %s confirms that", e.Host, e.Reason, e.Lease, cmp.Or(e.healCommand, healCommand(e.Host)))
}

// healCommand returns the command that heals a host by hand.
func healCommand(host string) string {
	if host == "localhost" { // which needs no SSH
		return "chaosctl heal"
	}
	return "chaosctl heal --hosts " + host
}

// HealCommand returns the command that heals the host of the agent by hand.
func (a *Agent) HealCommand() string { return cmp.Or(a.healCommand, healCommand(a.Name)) }

var errClosed = errors.New("the session is closed")

// begin starts the session with an agent that waits for calls.
func begin(ctx context.Context, name string, s stream, settings settings) (*Agent, error) {
	session, end := context.WithCancelCause(context.Background())
	a := &Agent{
		Name: name, Control: settings.Control, client: wire.NewClient(session, s.in), end: end, done: session.Done(),
		cause: func() error { return context.Cause(session) }, ended: make(chan struct{}), released: make(chan struct{}),
		secrets: settings.secrets, healCommand: settings.healCommand,
	}
	a.close = sync.OnceValue(a.finish)
	lose := func(reason string) { end(&LostError{name, reason, settings.Lease, settings.healCommand}) }
	context.AfterFunc(session, func() {
		defer close(a.released)
		s.release()
	})
	patience := callerPatience(settings.Lease)
	silence := time.AfterFunc(patience, func() { lose(fmt.Sprintf("no response for %v", patience)) })
	go func() {
		defer close(a.ended)
		defer silence.Stop()
		_ = a.client.Receive(s.out)
		lose("the agent has ended or the connection has broken")
	}()
	go a.renew(session, settings.Lease, func() { silence.Reset(patience) })
	var err error
	if a.Info, err = call(ctx, a, opBegin, settings); err != nil {
		end(errClosed)
		return nil, err
	}
	return a, nil
}

// renew counts only answers as signs of life. Other output also arrives if the host no longer hears the caller.
func (a *Agent) renew(session context.Context, lease time.Duration, renewed func()) {
	ticks := time.Tick(renewalInterval(lease))
	for wait.For(session, ticks) {
		if _, err := opRenew.Call(session, a.client, wire.None{}); err != nil {
			return
		}
		renewed()
	}
}

func call[A, R any](ctx context.Context, a *Agent, op wire.Op[A, R], argument A, outputs ...io.Writer) (R, error) {
	result, err := op.Call(ctx, a.client, argument, outputs...)
	if _, isLost := errors.AsType[*LostError](err); err != nil && !isLost {
		err = fmt.Errorf("host %s: %w", a.Name, err)
	}
	return result, err
}

// do is call without a result.
func do[A any](ctx context.Context, a *Agent, op wire.Op[A, wire.None], argument A) error {
	_, err := call(ctx, a, op, argument)
	return err
}

// Limit has the agent end the session and heal after some time, whatever the caller does. A limit of 0 lifts that.
func (a *Agent) Limit(ctx context.Context, limit time.Duration) error {
	return do(ctx, a, opLimit, limit)
}

// CurrentAddresses returns those that the interfaces of the host have now.
func (a *Agent) CurrentAddresses(ctx context.Context) ([]netip.Addr, error) {
	return call(ctx, a, opAddresses, wire.None{})
}

// Done is closed when the session has ended.
func (a *Agent) Done() <-chan struct{} { return a.done }

// Err returns a *LostError if the session has ended before Close.
func (a *Agent) Err() error {
	if err := a.cause(); !errors.Is(err, errClosed) {
		return err
	}
	return nil
}

// Close heals what is left and ends the agent. It returns an error unless the host has confirmed that it is clean. It can be called again.
func (a *Agent) Close() error { return a.close() }

func (a *Agent) finish() error {
	err := do(context.Background(), a, opEnd, wire.None{})
	a.end(errClosed)
	<-a.ended
	if err == nil { // an agent that does not answer may never exit
		<-a.released
	}
	return err
}

// CloseAll closes agents at the same time, and returns the first error. Entries may be nil.
func CloseAll(agents []*Agent) error {
	return joined.First(agents, func(_ int, a *Agent) error {
		if a == nil {
			return nil
		}
		return a.Close()
	})
}
