package protocol_test

import (
	"strings"
	"testing"
)

func TestStatementHasNoValues(t *testing.T) {
	for sql, want := range map[string]string{
		"UPDATE orders\n  SET state = 'paid', total=12.e5 WHERE id = $1":  "UPDATE orders SET state = ?, total=? WHERE id = $1",
		`SELECT "u"."name" FROM "users" u WHERE a = E'x\' secret' AND b`:  `SELECT "u"."name" FROM "users" u WHERE a = ? AND b`,
		`INSERT INTO t VALUES ($a$secret$a$, $$1$$, 'it''s', 0xAB, true)`: "INSERT INTO t VALUES (?, ?, ?, ?, ?)",
		`DELETE /* secret */ FROM t WHERE a = "a@secret.org" -- secret`:   `DELETE FROM t WHERE a = "*"`,
		"(SELECT 'an unfinished secret":                                   "(SELECT ?",
		"BEGIN; DELETE FROM a; SET b = secret; DELETE FROM c; COMMIT":     "DELETE FROM a; DELETE FROM c",
		"ALTER USER alice PASSWORD 'secret'":                              "",
		"SET app.token = secret":                                          "",
		"secret":                                                          "",
	} {
		if got := lastRequest(t, afterStartup(sent(query(sql)))...).Statement; got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
}

func TestEachWayToSendSQLHasItsStatementAndTrace(t *testing.T) {
	const id = "4bf92f3577b34da6a3ce929d0e0e4736"
	const sql = "UPDATE t SET a = 'secret' /*traceparent='00-" + id + "-00f067aa0ba902b7-01'*/"
	for name, steps := range (scripts{
		"simple":   afterStartup(sent(query(sql))),
		"extended": afterStartup(sent(parse("s", sql)+messages("S")), sent(execute("s"))),
		"text":     afterLogin(0, sent(packet(0, "\x03"+strings.Replace(sql, "'secret'", `"\" secret"`, 1)))),
		"prepared": afterLogin(0,
			sent(packet(0, "\x16"+sql)), pushed(packet(1, "\x00\x07"+strings.Repeat("\x00", 10))), sent(packet(0, "\x17"+littleEndian(7))),
		),
	}) {
		if r := lastRequest(t, steps...); r.Statement != "UPDATE t SET a = ?" || r.TraceID != id {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}

func TestLongStatementKeepsItsCondition(t *testing.T) {
	sql := "SELECT " + strings.Repeat("größe, ", 1000) + "a FROM t WHERE b = 1"
	got := lastRequest(t, afterStartup(sent(query(sql)))...).Statement
	if len(got) > 400 || !strings.HasPrefix(got, "SELECT größe") || !strings.HasSuffix(got, "FROM t WHERE b = ?") {
		t.Errorf("got %q", got)
	}
}
