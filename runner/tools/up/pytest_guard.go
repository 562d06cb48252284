package up

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/tools/up/api"
)

// guardRequest is a line from python/chaosctl_guard.py. One without any field only asks for the notes.
type guardRequest struct {
	Limit   *api.Served `json:"limit"`
	Runner  string      `json:"runner"` // comes with Limit, as in runnerVariable
	Release bool        `json:"release"`
}

// guardResponse is a line to that module. The first one has Filter or Error.
type guardResponse struct {
	Filter *seccomp.Recipe `json:"filter,omitempty"`
	Error  string          `json:"error,omitempty"`
	Notes  []string        `json:"notes,omitempty"`
}

// PytestGuard returns the process that guards the connections of plain pytest, as up does for its command. Its stdin is a socket to pytest,
// which installs the filter by itself. It ends with the last process under that filter, whose calls would fail without it.
func PytestGuard() cluster.Program {
	return cluster.Program{Name: "guard-pytest", Main: func(ctx context.Context, _ []string, _ io.Reader, _ io.Writer) error {
		conn, err := net.FileConn(os.Stdin)
		channel, isUnix := conn.(*net.UnixConn)
		if !isUnix {
			return errors.Join(errors.New("stdin must be a Unix socket"), err)
		}
		defer func() { _ = channel.Close() }()
		if err := checkGuard(); err != nil {
			return json.NewEncoder(channel).Encode(guardResponse{Error: err.Error()})
		}
		if err := json.NewEncoder(channel).Encode(guardResponse{Filter: new(confine.GuardRecipe())}); err != nil {
			return err
		}
		_, listener, err := seccomp.Accept(channel)
		if listener == nil {
			return errors.Join(errors.New("pytest has sent no listener"), err)
		}
		guarded := confine.NewGuarded(listener)
		go obeyPytest(context.WithoutCancel(ctx), channel, guarded)
		return guarded.Serve()
	}}
}

// obeyPytest returns when pytest ends. If that was killed, the limit stays for the processes that it leaves behind.
func obeyPytest(ctx context.Context, channel io.ReadWriter, guarded *confine.Guarded) {
	requests := json.NewDecoder(channel)
	responses := json.NewEncoder(channel)
	for {
		var request guardRequest
		if requests.Decode(&request) != nil {
			return
		}
		if request.Limit != nil {
			guarded.Limit(reachOfPytest(ctx, *request.Limit, parseTestRunner(request.Runner)))
		} else if request.Release {
			guarded.Release()
		}
		if responses.Encode(guardResponse{Notes: each.Map(guarded.Refused(), noteForPytest)}) != nil {
			return
		}
	}
}

func reachOfPytest(ctx context.Context, served api.Served, runner testRunner) confine.Reach {
	return confine.Reach{
		Allowed: served.Guard.Allowed, IsOwn: isAmong(served.Guard.Own), IsOwnProcess: runner.owns,
		Gateway: gateway(func(to confine.Destination) (func(*net.TCPConn), bool) { return routeServed(ctx, served.Routes, to) }),
	}
}

// routeServed connects at once, so that the call of the test is refused while the node is down.
func routeServed(ctx context.Context, routes map[string]string, to confine.Destination) (serve func(*net.TCPConn), isKnown bool) {
	var address string
	if to.Path != "" {
		address = routes[filepath.Base(to.Path)]
	} else if to.IsLocal {
		address = routes[strconv.Itoa(int(to.Address.Port()))]
	}
	if address == "" {
		return nil, false
	}
	// All other calls wait meanwhile. Probes would find a dead peer for a client that sends none.
	dialer := net.Dialer{Timeout: 2 * time.Second, KeepAlive: -1}
	node, err := dialer.DialContext(ctx, "tcp4", address)
	if err != nil {
		return nil, true
	}
	return func(client *net.TCPConn) { go relay.Join(client, node.(*net.TCPConn)) }, true
}

func noteForPytest(server string) string {
	if server == confine.Unreadable {
		return "chaosctl refused the connections of a process that it may not inspect: start the tests with chaosctl up -- pytest, " +
			"or run them without the guard with chaos_flags = --allow all"
	}
	target := server
	if !confine.IsAddress(server) && !filepath.IsAbs(server) {
		target += ":PORT"
	}
	return fmt.Sprintf("chaosctl refused the connections to %q, which is outside the run: replace that server by a role in chaos_system, "+
		"or let the tests reach the real one with chaos_flags = --allow %s", server, target)
}
