//go:build realclients

package realclients_test

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
)

// errorCase is a form in errors.py, and the errors that one of its requests gets.
type errorCase struct{ form, request, errors string }

func errorCases(kind string) (libraries []string, cases []errorCase) {
	const (
		update = "UPDATE stock"
		all    = "deadlock timeout read-only"
		waits  = "deadlock timeout"
	)
	shared := []errorCase{
		{"alone", update, all}, {"large", update, "read-only"}, {"first", update, all},
		{"lock", "SELECT FROM stock FOR UPDATE", all}, {"read", "SELECT FROM stock", "timeout"},
	}
	switch kind {
	case protocol.PostgreSQL:
		return []string{"psycopg", "asyncpg", "pg"}, append(shared,
			errorCase{"second", update, waits}, errorCase{"savepoint", update, waits},
			errorCase{"batch", update, all}, errorCase{"several", "COMMIT after " + update, all})
	case protocol.Redis:
		return []string{"redis", "ioredis"}, []errorCase{
			{"set", "SET order", "oom read-only loading"}, {"pipeline", "SET order", "oom read-only"},
			{"delete", "DEL old", "read-only loading"}, {"get", "GET old", "loading"},
			{"multi", "EXEC*", "oom read-only loading"}, {"script", "EVALSHA*", "loading"},
		}
	}
	return []string{"pymysql", "mysql2", "types-once"}, append(shared,
		errorCase{"second", update, all}, errorCase{"savepoint", update, all}, errorCase{"commit", "COMMIT after*", "read-only"})
}

func TestInjectedErrorsEqualRealOnes(t *testing.T) {
	for _, kind := range []string{protocol.PostgreSQL, protocol.MySQL, protocol.Redis, "mysql8"} {
		t.Run(kind, func(t *testing.T) {
			if _, err := os.Stat("../../../bin/tools/mysql"); kind == "mysql8" && err != nil {
				t.Fatal("bin/tools/mysql is missing: make test-protocols installs it")
			}
			s := startServer(t, kind)
			t.Setenv("PYTHONDONTWRITEBYTECODE", "1")
			t.Setenv("SERVER", kind)
			t.Setenv("SERVER_DIR", s.dir)
			t.Setenv("DIRECT_PORT", fmt.Sprint(s.port))
			libraries, cases := errorCases(kind)
			for _, library := range libraries {
				t.Run(library, func(t *testing.T) { s.compareErrors(t, library, cases) })
			}
		})
	}
}

// compareErrors gives each case a connection of its own, on a link with one rule.
func (s server) compareErrors(t *testing.T, library string, cases []errorCase) {
	var p proxy.Proxy
	defer p.Close()
	var names []string
	var rules []*proxy.ActiveRule
	links := make(chan proxy.Link, len(cases)*len(protocol.ServerErrors()))
	for _, c := range cases {
		for name := range strings.FieldsSeq(c.errors) {
			link := proxy.Link{From: len(rules) + 1}
			links <- link
			names = append(names, c.form+":"+name)
			rules = append(rules, p.Apply(proxy.Rule{
				Links: map[proxy.Link]bool{link: true}, Request: c.request, Outcome: proxy.ServerError, Error: protocol.ServerError(name), Count: 1,
			}))
		}
	}
	close(links)
	t.Setenv("CASES", strings.Join(names, " "))
	provoked := runClient(t, "errors.py "+library, s.port)
	injected := runRelayed(t, "errors.py "+library, func(conn *net.TCPConn) { p.Relay(conn, <-links, s.dial) })
	if diff := cmp.Diff(strings.Split(provoked, "\n"), strings.Split(injected, "\n")); diff != "" {
		t.Errorf("the results differ (-real +injected):\n%s", diff)
	}
	for i, rule := range rules {
		if result := rule.Result(); result.Count != 1 {
			t.Errorf("%s: got %+v, want one hit", names[i], result)
		}
	}
}
