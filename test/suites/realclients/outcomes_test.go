//go:build realclients

package realclients_test

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
)

// form is a function in forms.py, and the result of one outcome for it.
type form struct {
	name, pattern string
	outcome       proxy.Outcome
	output        string // what the client saw, and what the server has stored
	evidence      string // Hit.Response and Hit.Unfinished
}

func hardForms() map[string][]form {
	const (
		insert = "INSERT INTO credits"
		lost   = proxy.ResponseLost
		waits  = "the server was waiting for the client"
	)
	return map[string][]form{
		protocol.PostgreSQL: {
			{"postgres_batch", insert, proxy.RequestLost, "failed 0", ""},
			{"postgres_batch", insert, lost, "failed 5000", "ok"},
			{"postgres_batch", insert, proxy.ResponseHalved, "failed 5000", "ok"},
			{"postgres_async_batch", insert, lost, "failed 5000", "ok"},
			{"postgres_failing_batch", insert, lost, "failed 0", "error"},
			{"postgres_returning", insert, lost, "failed 5000", "ok"},
			{"postgres_notices", "DO", lost, "failed 1", "ok"},
			{"postgres_extended_copy", "COPY credits FROM", lost, "failed 1", "ok"},
			{"postgres_fetch_in_pipeline", insert, lost, "failed 0", waits},
			{"postgres_rows", "SELECT*", proxy.ResponseHalved, "50% failed 0", "ok"},
			{"postgres_cancel", insert, proxy.ResponseHeld, "returned 1", "ok"},
		},
		protocol.MySQL: {
			{"mysql_procedure", "CALL pay", lost, "failed 1", "ok"},
			{"mysql_duplicate", insert, lost, "failed 0", "error"},
			{"mysql_rows", "SELECT*", proxy.ResponseHalved, "50% failed 0", "ok"},
			{"mysql_cancel", insert, proxy.ResponseHeld, "returned 1", "ok"},
		},
		protocol.Redis: {
			{"redis_new_script", "EVALSHA*", lost, "failed 1", "ok"},
			{"redis_pipeline", "SET order:17", lost, "failed 1", "ok"},
		},
		protocol.GRPC: {
			{"grpc_messages", "*/Watch", proxy.ResponseHalved, "50% failed", "ok"},
			{"grpc_dialogue", "*/Watch", lost, "failed", waits},
			{"grpc_missing", "*/Missing", lost, "failed", "error"},
		},
	}
}

func TestOutcomesOfHardForms(t *testing.T) {
	for kind, forms := range hardForms() {
		t.Run(kind, func(t *testing.T) {
			s := startServer(t, kind)
			t.Setenv("DIRECT_PORT", fmt.Sprint(s.port))
			for _, f := range forms {
				t.Run(fmt.Sprint(f.name, " ", f.outcome), func(t *testing.T) { s.checkForm(t, f) })
			}
		})
	}
}

func (s server) checkForm(t *testing.T, f form) {
	var p proxy.Proxy
	defer p.Close()
	link := proxy.Link{From: 0, To: 1}
	rule := p.Apply(proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: f.pattern, Outcome: f.outcome, Count: 1})
	output := runRelayed(t, "forms.py "+f.name, func(conn *net.TCPConn) { p.Relay(conn, link, s.dial) })
	if got := strings.Join(strings.Fields(output), " "); got != f.output {
		t.Errorf("got %q, want %q", got, f.output)
	}
	if hits := rule.Result().Hits; len(hits) != 1 || hits[0].Response+hits[0].Unfinished != f.evidence {
		t.Errorf("the hits are %+v, want %q", hits, f.evidence)
	}
}
