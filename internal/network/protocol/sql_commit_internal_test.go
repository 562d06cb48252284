package protocol

import (
	"strings"
	"testing"
)

func TestCommitsAreFound(t *testing.T) {
	// A ! marks the queries that may commit.
	for _, c := range []struct {
		isMySQL bool
		queries string
	}{
		{false, "SELECT 1 | !INSERT INTO t VALUES (1) | !CREATE TABLE t () | !SELECT pay_all() | SET x = 1"},
		{false, "BEGIN | INSERT INTO t VALUES (1) | CREATE TABLE u () | SAVEPOINT a | ROLLBACK TO a | UPDATE t SET n = 1 | !COMMIT | !DELETE FROM t"},
		{false, "BEGIN | SELECT * FROM t | COMMIT | BEGIN | DELETE FROM t | ROLLBACK | !DELETE FROM t"},
		{false, "BEGIN; DELETE FROM t | !END; BEGIN | DELETE FROM t | !COMMIT | !BEGIN; DELETE FROM t; COMMIT"},
		{false, "!SELECT * INTO u FROM t | !EXPLAIN ANALYZE DELETE FROM t | EXPLAIN SELECT count(*) FROM t | !VALUES (pay()) | VALUES (1), (2)"},
		{false, "!COPY (DELETE FROM t RETURNING n) TO STDOUT | BEGIN | SELECT * INTO u FROM t | !COMMIT | BEGIN | COMMIT"},
		{true, "!SET @n = pay() | SET NAMES utf8 | !SET STATEMENT max_statement_time=9 FOR DELETE FROM t | !BEGIN NOT ATOMIC DO 1; END"},
		{true, "!/*!50003 CREATE TRIGGER x */ | /*!40101 SET NAMES utf8 */"},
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
