package describe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/describe/internal/client"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/input/secret"
	"chaosctl/runner/load"
)

// session holds the connections to a cluster, which all parts of an adapter share. It is safe for concurrent use.
type session struct {
	*service

	timeout   time.Duration // of a client's request that has none of its own
	transport request.Transport
	program   *client.Client // the persistent client of the current cluster; nil without one
	ledger    *ledger
	state     *clusterState
	redactor  *secret.Redactor // learns the credentials that the service hands out
	progress  func(string)     // gets what the start of a node waits for; may be nil

	onSlowStart func(string) // replaces progress for a start that takes long; may be nil
	startErrors sync.Map     // of the last attempt of a step, by node

	hasGuessedCookies atomic.Bool // a request had cookies that the description does not ask for
}

func newSession(compiled *service, timeout time.Duration) *session {
	s := &session{service: compiled, timeout: timeout, ledger: newLedger(compiled.requests.invariants), state: newClusterState()}
	s.redactor = secret.NewRedactor().Learning()
	s.transport = request.Transport{
		HTTP: httpclient.New(), TLS: s.tls.config,
		ClientCommand: s.launcher.clientCommand, NodeCommand: s.launcher.nodeCommand, Method: s.callMethod,
		Start: func(cmd *exec.Cmd) error { return s.state.start(cmd) },
	}
	return s
}

func (s *session) callMethod(ctx context.Context, node int, name string, args []string, sent func()) (json.RawMessage, cluster.WriteResult) {
	if s.program == nil {
		return nil, cluster.WriteResult{Outcome: cluster.Refused, Err: fmt.Errorf("the method %s needs a running persistent client", name)}
	}
	return s.program.Call(ctx, node, name, args, sent)
}

// Advice is for cycle.AdviceOf. A cookie can change a response in ways that no status shows.
func (s *session) Advice() string {
	if !s.hasGuessedCookies.Load() {
		return ""
	}
	return "if your clients return no cookies, add cookies: false to the description; otherwise, cookies: true ends this note"
}

// ExpireLogins makes each client log in again at its next refusal or redirect, because a fault may have ended its session.
func (s *session) ExpireLogins() { s.state.pool().Epoch.Add(1) }

// CloseIdle closes the connections that are not in use.
func (s *session) CloseIdle() { s.transport.HTTP.CloseIdle() }

// ConfineTo implements cluster.Confinable.
func (s *session) ConfineTo(c cluster.Confinement) { s.state.confineTo(c) }

// ReportSecretsTo implements secret.Learner.
func (s *session) ReportSecretsTo(r *secret.Redactor) { s.redactor = r }

// shareWith gives another session, such as that of a fault file, the values and the clients of this one.
func (s *session) shareWith(other *session) {
	other.state = s.state
	other.redactor = s.redactor
}

// variables returns those of a node, with the values that setup has saved.
func (s *session) variables(n cluster.NodeConfig) expand.Variables {
	return s.state.addValues(s.topology.variables(n))
}

// do sends a request as the client of the context, or else as the harness.
func (s *session) do(ctx context.Context, r *request.Request, c request.Call) request.Response {
	pool := s.state.pool()
	from := sender{session: s, client: pool.Reader}
	switch number, isOfWorkload := load.ClientOf(ctx); {
	case !r.IsClient():
		from.client = pool.Operator
	case isOfWorkload:
		leased, release := pool.Lease(number, true)
		defer release()
		from.client = leased
	}
	return from.do(ctx, r, c)
}

// ask is do for a request that needs only the variables of its node.
func (s *session) ask(ctx context.Context, r *request.Request, n cluster.NodeConfig) request.Response {
	return s.do(ctx, r, request.Call{Variables: s.variables(n)})
}

// exchange is do for a client of the workload.
func (s *session) exchange(ctx context.Context, r *request.Request, v expand.Variables, sent func()) request.Response {
	return s.do(ctx, r, request.Call{Variables: v, Timeout: s.timeout, Sent: sent})
}

// change is exchange for a request of which only the outcome and the version matter.
func (s *session) change(ctx context.Context, r *request.Request, v expand.Variables, sent func()) cluster.WriteResult {
	return versioned(ctx, s.exchange(ctx, r, v, sent))
}

// versioned returns the outcome of a change, with the version that its response names.
func versioned(ctx context.Context, got request.Response) cluster.WriteResult {
	if got.IsOK() {
		got.Result.Version, _ = got.Version(ctx, got.Text) // the change is acknowledged even without one
	}
	return got.Result
}

// provision runs a step as the user of the node, and adds the saved values to v. A command that is blank for this node is left out.
func (s *session) provision(ctx context.Context, r *request.Request, v *expand.Variables, run cluster.RunFunc) error {
	runAsUser := func(ctx context.Context, cmd *exec.Cmd) error {
		if err := s.launcher.setUser(cmd, *v); err != nil {
			return err
		}
		if r.Place() == request.Init {
			if err := s.leaveRoot(cmd, *v); err != nil {
				return err
			}
		}
		return run(ctx, cmd)
	}
	got := s.do(ctx, r, request.Call{Variables: *v, Run: runAsUser})
	if errors.Is(got.Err(), expand.ErrBlank) {
		return nil
	}
	*v = v.WithSaved(got.Saved)
	if r.Place() == request.Setup {
		s.state.save(got.Saved)
	}
	return s.noteAttempt(v.Node, got.Err())
}

// report says what the start of a node waits for.
func (s *session) report(v expand.Variables, awaited string) {
	if s.progress != nil {
		s.progress(s.topology.roles.LabelOf(v.Name) + " waits for " + awaited)
	}
}

// Facts implements cluster.Described.
func (s *session) Facts() cluster.Facts {
	r := s.requests
	lacks := func(described *request.Request, operation string) bool {
		return described == nil && (s.program == nil || !s.program.Offers(operation))
	}
	return cluster.Facts{
		IsDescribed:   true,
		IsCompose:     s.topology.compose != nil,
		Folder:        s.launcher.folder,
		Allowed:       s.topology.allowed,
		Confinement:   s.state.currentConfinement(),
		LacksKeys:     s.lacksKeys(),
		LacksRead:     lacks(r.read, "get"),
		LacksDelete:   lacks(r.delete, "delete"),
		LacksSwap:     lacks(r.swap, "swap"),
		HasOnlyQueues: s.hasQueues && lacks(r.write, "put"),
		IsApplication: len(r.operations) > 0 || r.tests != nil || len(r.drivers) > 0 && s.topology.roles.AreDifferent(),
		HasLedger:     s.ledger.isUsed,
		Tmp:           s.topology.tmp,
		StopGrace:     s.topology.stopGraces(),
		StandIns:      s.topology.standIns,
		Decrypts:      s.topology.decrypts,
	}
}

// lacksKeys reports whether the service has no way to write and read rows.
func (s *session) lacksKeys() bool {
	r := s.requests
	switch {
	case s.driver == nil:
		return r.write == nil || r.events != nil && r.read == nil && r.readAll == nil
	case s.program == nil:
		return false
	case r.events != nil:
		return !s.program.Offers("get") && !s.program.Offers("list")
	}
	return len(r.operations)+len(r.acquire) > 0 && !s.program.Offers("put")
}
