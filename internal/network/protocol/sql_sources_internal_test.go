package protocol

import (
	"strings"
	"testing"
)

func TestSourcesOfAQuery(t *testing.T) {
	for query, want := range map[string]string{
		`SELECT a, b FROM app.users u LEFT JOIN "Addresses" ON true`: "users addresses",
		"SELECT 1 FROM (SELECT 1 FROM users) u, (orders)":            "users orders",
		"INSERT INTO log (a, b) VALUES ('FROM users', 2)":            "",
		"INSERT INTO log SELECT a FROM users; UPDATE jobs SET a = 1": "users jobs",
	} {
		var session sqlSession
		if got := strings.Join(session.runQuery(query).request().Sources, " "); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}
