package protocol

import (
	"strings"
	"testing"
)

func TestCommitsAreFound(t *testing.T) {
	// A ! marks the queries that commit, if anything was written.
	for _, c := range []struct {
		isMySQL bool
		queries string
	}{
		{false, "!SELECT * FROM paying_view | !INSERT INTO t VALUES (1) | !CREATE TABLE t () | !EXPLAIN ANALYZE DELETE FROM t"},
		{false, "BEGIN | INSERT INTO t VALUES (1) | CREATE TABLE u () | SAVEPOINT a | ROLLBACK TO a | UPDATE t SET n = 1 | !COMMIT | !DELETE FROM t"},
		{false, "BEGIN | SELECT * FROM t | !COMMIT | BEGIN | DELETE FROM t | ROLLBACK | !DELETE FROM t"},
		{false, "BEGIN; DELETE FROM t | !END; BEGIN | DELETE FROM t | !COMMIT | !BEGIN; DELETE FROM t; COMMIT"},
		{true, "!SET @n = pay() | !BEGIN NOT ATOMIC DO 1; END"},
		{true, "BEGIN | SET @n = pay() | !SET STATEMENT max_statement_time=9 FOR DROP TABLE t | !/*!50003 CREATE TRIGGER x */"},
		{true, "BEGIN | DELETE FROM t | !ALTER TABLE t ADD n int"},
		{true, "START TRANSACTION | DELETE FROM t | !BEGIN | DELETE FROM t | !SET autocommit = 1"},
	} {
		session := sqlSession{dialect: sqlDialect{isMySQL: c.isMySQL}}
		for marked := range strings.SplitSeq(c.queries, " | ") {
			query, want := strings.CutPrefix(marked, "!")
			if got := session.runQuery(query).request().MayCommit; got != want {
				t.Errorf("%s: MayCommit of %q is %v", c.queries, query, got)
			}
		}
	}
}
