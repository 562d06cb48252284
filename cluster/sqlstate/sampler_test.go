//go:build integration

package sqlstate

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// largeRows make a table with two columns large.
const largeRows = 6000

// step is a statement of the application, and what the next sample must show.
type step struct{ statement, want string }

// interrupted is the result of a step that cannot be compared, although the next ones can.
const interrupted = "interrupted"

func newSampler(tb testing.TB, server Server, except ...string) *Sampler {
	tb.Helper()
	s := &Sampler{Servers: []Server{server}, Except: except, Catalog: &Catalog{}}
	tb.Cleanup(s.Close)
	return s
}

func mustRead(tb testing.TB, s *Sampler) *Sample {
	tb.Helper()
	sample, err := s.Read(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	return sample
}

func checkSteps(t *testing.T, s *Sampler, app client, steps ...step) {
	t.Helper()
	before := mustRead(t, s)
	for _, step := range steps {
		app.must(step.statement)
		after, err := s.Read(t.Context())
		got := interrupted
		switch {
		case errors.Is(err, ErrIncompleteLog):
			after = mustRead(t, s)
		case err != nil:
			t.Fatalf("%s: %v", step.statement, err)
		default:
			got = describeChanges(before, after)
		}
		if got != step.want {
			t.Errorf("%s: got %q, want %q", step.statement, got, step.want)
		}
		before = after
	}
}

// createTable gives a table with the columns id and n some rows.
func createTable(name, definition string, rows int) string {
	return fmt.Sprintf("CREATE TABLE %s %s; INSERT INTO %[1]s (id, n) SELECT n, 1 FROM %[3]s;", name, definition, numbersUpTo(rows))
}

const (
	keyed   = "(id int PRIMARY KEY, n int)"
	keyless = "(id int, n int)"
)

func countTriggers(app client) string {
	return app.value("SELECT count(*) FROM information_schema.triggers WHERE trigger_name LIKE 'chaosctl%'")
}

func TestSampler(t *testing.T) {
	common := map[string]func(*testing.T, Server, client){
		"size does not matter": testSizeDoesNotMatter, "open transactions": testOpenTransactions, "growth": testGrowth, "except": testExcept,
		"unknown changes": testUnknownChanges, "leftover triggers": testLeftoverTriggers, "types": testTypes, "cascades": testCascades,
		"other accounts": testOtherAccounts, "lost connection": testLostConnection, "partitions": testPartitions,
	}
	for _, engine := range []Engine{PostgreSQL, MySQL} {
		t.Run(string(engine), func(t *testing.T) {
			t.Parallel()
			server := startServer(t, engine)
			for name, test := range common {
				t.Run(name, func(t *testing.T) {
					connect(t, server, "").must("DROP DATABASE app" + map[Engine]string{PostgreSQL: " WITH (FORCE)"}[engine])
					connect(t, server, "").must("CREATE DATABASE app")
					test(t, server, connect(t, server, "app"))
				})
			}
		})
	}
}

func testSizeDoesNotMatter(t *testing.T, server Server, app client) {
	for _, rows := range []int{10, largeRows} {
		for _, definition := range []string{keyed, keyless} {
			app.must("DROP TABLE IF EXISTS t; " + createTable("t", definition, rows))
			s := newSampler(t, server)
			checkSteps(t, s, app,
				step{"INSERT INTO t VALUES (-1, 5), (-2, 5)", "t -0 +2 n+10"},
				step{"UPDATE t SET n = n + 10 WHERE id = 3; UPDATE t SET n = n + 10 WHERE id = 3", "t -1 +1 n+20"},
				step{"UPDATE t SET n = n", ""},
				step{"DELETE FROM t WHERE id IN (3, 4)", "t -2 +0 n-22"},
				step{"INSERT INTO t VALUES (-3, 5); DELETE FROM t WHERE id = -3", ""},
				step{"BEGIN; DELETE FROM t WHERE id = 5; ROLLBACK", ""},
			)
			if hasTriggers := countTriggers(app) != "0"; hasTriggers != (rows == largeRows) {
				t.Errorf("%s triggers for %d rows", countTriggers(app), rows)
			}
			s.Close()
			left := app.value(`SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'chaosctl%'
				UNION SELECT schema_name FROM information_schema.schemata WHERE schema_name LIKE 'chaosctl%'`)
			if left != "" || countTriggers(app) != "0" {
				t.Errorf("Close has left %q and %s triggers", left, countTriggers(app))
			}
		}
	}
}

// The first transaction commits last. Neither the sampler nor the second one may wait for it.
func testOpenTransactions(t *testing.T, server Server, app client) {
	app.must(createTable("t", keyed, largeRows))
	s := newSampler(t, server)
	checkSteps(t, s, app, step{"BEGIN; UPDATE t SET n = 8 WHERE id = 1", ""})
	checkSteps(t, s, connect(t, server, "app"), step{"UPDATE t SET n = 3 WHERE id IN (2, 3, 4)", "t -3 +3 n+6"})
	checkSteps(t, s, app, step{"COMMIT", "t -1 +1 n+7"})
}

func testGrowth(t *testing.T, server Server, app client) {
	s := newSampler(t, server)
	mustRead(t, s)
	app.must(createTable("t", keyed, 10))
	for _, d := range s.databases {
		d.checked = d.checked.Add(-schemaInterval)
	}
	first := mustRead(t, s)
	checkSteps(t, s, app,
		step{"INSERT INTO t SELECT -n, 1 FROM " + numbersUpTo(largeRows), "t -0 +6000 n+6000"},
		step{"DELETE FROM t WHERE id < -1", "t -5999 +0 n-5999"},
	)
	if got, want := describeChanges(first, mustRead(t, s)), "t -0 +1 n+1"; got != want || countTriggers(app) == "0" {
		t.Errorf("got %q with %s triggers, want %q", got, countTriggers(app), want)
	}
}

func testExcept(t *testing.T, server Server, app client) {
	connect(t, server, "").must("CREATE DATABASE old")
	old := connect(t, server, "old")
	old.must(createTable("t", keyed, largeRows) + createTable("u", keyed, 10))
	app.must(createTable("t", keyed, 10) + createTable("u", keyed, 10))
	s := newSampler(t, server, "old.t", "app.u.n")
	const statements = "UPDATE t SET n = 2 WHERE id = 1; UPDATE u SET n = 2 WHERE id = 1"
	checkSteps(t, s, app, step{statements, "app.t -1 +1 n+1"})
	checkSteps(t, s, old, step{statements, "old.u -1 +1 n+1"})
	if countTriggers(old) != "0" {
		t.Error("an excepted table has triggers")
	}
	old.must("DROP TABLE t, u")
}

func testUnknownChanges(t *testing.T, server Server, app client) {
	app.must(createTable("a", keyed, largeRows) + createTable("b", "(id int, n int, extra int)", largeRows) + createTable("c", keyed, largeRows))
	app.must(createTable("small", keyed, 10))
	checkSteps(t, newSampler(t, server), app,
		step{"TRUNCATE small", "small -10 +0 n-10"},
		step{"TRUNCATE a; INSERT INTO a VALUES (1, 1)", interrupted},
		step{"ALTER TABLE b DROP COLUMN extra; UPDATE b SET n = 2 WHERE id = 1", interrupted},
		step{"TRUNCATE a; DELETE FROM b WHERE id = 1; DELETE FROM c WHERE id = 1", "a -1 +0 n-1, b -1 +0 n-2, c -1 +0 n-1"},
	)
	// This table is too large to be read whole.
	wide := "(id int, n int"
	for i := range 98 {
		wide += fmt.Sprintf(", c%d int", i)
	}
	app.must("DROP TABLE a, b; " + createTable("wide", wide+")", largeRows))
	checkSteps(t, newSampler(t, server), app,
		step{"DELETE FROM wide WHERE id = 1", "wide -1 +0 n-1"},
		step{"UPDATE wide SET n = 2; DELETE FROM c WHERE id = 2", "c -1 +0 n-1, wide is not compared"},
		step{"DELETE FROM wide WHERE id = 2", "wide is not compared"},
	)
}

// A sampler that could not remove its triggers must hinder neither the application nor the next sampler.
func testLeftoverTriggers(t *testing.T, server Server, app client) {
	app.must(createTable("t", keyed, largeRows))
	first := newSampler(t, server)
	mustRead(t, first)
	app.must("DELETE FROM t WHERE id = 1")
	checkSteps(t, newSampler(t, server), app, step{"DELETE FROM t WHERE id = 2", "t -1 +0 n-1"})
	app.must("DROP TABLE " + first.logs[0].quoted + "; DELETE FROM t WHERE id = 3")
}

// A baseline from a small table must fit a large one, so both ways must give the same cells.
func testTypes(t *testing.T, server Server, app client) {
	odd := app.quote("it's $$ \\ `\"%s")
	types := "j json, b bytea, m money, a int[]"
	values := `'{"a":  null}', '\x00ff', 1.5, '{1,2}'`
	if server.Engine == MySQL {
		types = "j json, b blob, m enum('x', 'y') NOT NULL, a bit(3)"
		values = `'{"a":  null}', x'00ff', 'y', 5`
	}
	definition := fmt.Sprintf("(id int, n int, %s text, f float4, d decimal(9, 2), at timestamp NULL, ok boolean, %s)", odd, types)
	large := app.quote("l'$$`\"%s")
	app.must(createTable("small", definition, 10) + createTable(large, definition, largeRows))
	s := newSampler(t, server)
	before := mustRead(t, s)
	for _, table := range []string{"small", large} {
		app.must("INSERT INTO " + table + " VALUES (0, NULL, 'zoë', 1.2345678, 1.5, '2020-01-02 03:04:05', true, " + values + ")")
	}
	var rows []string
	for name, table := range mustRead(t, s).Tables {
		_, added := table.Since(before.Tables[name])
		rows = append(rows, fmt.Sprint(added.Rows, added.hashOf(0), added.Numbers))
	}
	if len(rows) != 2 || rows[0] != rows[1] || countTriggers(app) == "0" {
		t.Errorf("got %q with %s triggers", rows, countTriggers(app))
	}
}

func testCascades(t *testing.T, server Server, app client) {
	references := func(column, table, action string) string {
		return fmt.Sprintf(", %s int, FOREIGN KEY (%[1]s) REFERENCES %s (id) ON DELETE %s ON UPDATE CASCADE", column, table, action)
	}
	const columns = "(id int PRIMARY KEY, n int"
	app.must(createTable("users", keyed, 10) + createTable("orders", columns+references("u", "users", "CASCADE")+")", 10))
	app.must(createTable("items", columns+references("o", "orders", "CASCADE")+references("u", "users", "CASCADE")+")", largeRows))
	app.must(createTable("notes", columns+references("u", "users", "SET NULL")+")", largeRows))
	app.must(createTable("replies", columns+references("r", "replies", "CASCADE")+")", largeRows))
	app.must(`UPDATE orders SET u = id; UPDATE items SET o = 1 WHERE id < 3; UPDATE items SET o = 2 WHERE id IN (3, 4);
		UPDATE items SET u = 2 WHERE id IN (4, 5); UPDATE notes SET u = 3 WHERE id = 1; UPDATE replies SET r = id - 1 WHERE id IN (2, 4, 5)`)
	setNull := "notes -1 +1 n+0, orders -1 +0 n-1, users -1 +0 n-1"
	cycle := "replies -3 +0 n-3"
	if server.Engine == MySQL {
		setNull = interrupted
		cycle = interrupted
	}
	checkSteps(t, newSampler(t, server), app,
		step{"UPDATE users SET n = 2 WHERE id = 2", "users -1 +1 n+1"},
		step{"DELETE FROM orders WHERE id = 1", "items -2 +0 n-2, orders -1 +0 n-1"},
		step{"DELETE FROM users WHERE id = 2", "items -3 +0 n-3, orders -1 +0 n-1, users -1 +0 n-2"},
		step{"DELETE FROM replies WHERE id = 1", "replies -2 +0 n-2"},
		step{"DELETE FROM users WHERE id = 3", setNull},
		step{"DELETE FROM replies WHERE id = 3", cycle},
	)
}

// The application needs no further privilege, and gets the same results. A sampler that may not create triggers reads every row.
func testOtherAccounts(t *testing.T, server Server, app client) {
	limited := server
	limited.User = "limited"
	if server.Engine == MySQL {
		app.must(createTable("t", "(id int PRIMARY KEY AUTO_INCREMENT, n int)", largeRows) + "ALTER TABLE t AUTO_INCREMENT = 9000")
		app.must("CREATE USER limited@localhost; GRANT SELECT, INSERT, UPDATE ON app.* TO limited@localhost")
		app.must("CREATE USER owner@localhost; GRANT ALL ON app.* TO owner@localhost")
	} else {
		app.must(createTable("t", keyed, largeRows) + "CREATE ROLE limited LOGIN; GRANT SELECT, INSERT, UPDATE ON t TO limited")
	}
	user := connect(t, limited, "app")
	s := newSampler(t, server)
	checkSteps(t, s, user, step{"UPDATE t SET n = 2 WHERE id = 1", "t -1 +1 n+1"})
	if server.Engine == MySQL {
		user.must("INSERT INTO t (n) VALUES (1), (1)")
		if got := user.value("SELECT concat(last_insert_id(), ' ', row_count(), ' ', @@warning_count)"); got != "9000 2 0" {
			t.Errorf("the application gets %q", got)
		}
	}
	s.Close()
	checkSteps(t, newSampler(t, limited), app, step{"UPDATE t SET n = 3 WHERE id = 1", "t -1 +1 n+1"})
	if server.Engine == MySQL { // as in an image whose root has a random password
		limited.User = "owner"
		checkSteps(t, newSampler(t, limited), app, step{"UPDATE t SET n = 4 WHERE id = 1", "t -1 +1 n+1"})
	}
}

func testLostConnection(t *testing.T, server Server, app client) {
	app.must(createTable("t", keyed, largeRows))
	s := newSampler(t, server)
	mustRead(t, s)
	for _, d := range s.databases {
		d.close()
	}
	if _, err := s.Read(t.Context()); err == nil {
		t.Error("a new change log continues the samples of an earlier one")
	}
	checkSteps(t, s, app, step{"DELETE FROM t WHERE id = 2", "t -1 +0 n-1"})
}

func testPartitions(t *testing.T, server Server, app client) {
	if server.Engine == MySQL {
		app.must(createTable("t", keyed+" PARTITION BY HASH (id) PARTITIONS 2", largeRows))
		checkSteps(t, newSampler(t, server), app,
			step{"UPDATE t SET id = -2, n = 3 WHERE id = 1", "t -1 +1 n+2"},
			step{"ALTER TABLE t TRUNCATE PARTITION p0", interrupted},
		)
		return
	}
	app.must(createTable("t", keyless+" PARTITION BY RANGE (id); CREATE TABLE p0 PARTITION OF t FOR VALUES FROM (0) TO (MAXVALUE)", largeRows))
	checkSteps(t, newSampler(t, server), app,
		step{"CREATE TABLE p1 (n int, id int); ALTER TABLE t ATTACH PARTITION p1 FOR VALUES FROM (MINVALUE) TO (0)", ""},
		step{"UPDATE t SET id = -2, n = 3 WHERE id = 1", "t -1 +1 n+2"},
		step{"INSERT INTO p1 VALUES (4, -9)", "t -0 +1 n+4"},
		step{"TRUNCATE p0", interrupted},
	)
}

// BenchmarkSampler prints the cost of a comparison with a million rows in each of two tables, and its ratio to that with a thousand.
// An operation inserts, updates and deletes in a table with UUID keys, and inserts into one without a key. Three samples follow.
func BenchmarkSampler(b *testing.B) {
	for _, engine := range []Engine{PostgreSQL, MySQL} {
		b.Run(string(engine), func(b *testing.B) {
			server := startServer(b, engine)
			app := connect(b, server, "app")
			var first time.Duration
			for _, rows := range []int{1000, 1_000_000} {
				app.must("DROP TABLE IF EXISTS t, u; CREATE TABLE t (id varchar(32) PRIMARY KEY, n int);" + createTable("u", keyless, rows))
				app.must("INSERT INTO t SELECT md5(concat(n)), n FROM " + numbersUpTo(rows) + " ORDER BY 1")
				b.Run(fmt.Sprint(rows), func(b *testing.B) {
					s := newSampler(b, server)
					began := time.Now()
					before := mustRead(b, s)
					opening := time.Since(began)
					i := 0
					for b.Loop() {
						i++
						app.must(fmt.Sprintf(`INSERT INTO t VALUES ('%032x', 1); UPDATE t SET n = n + 1 WHERE id = md5('1');
							DELETE FROM t WHERE id = '%032x'; INSERT INTO u VALUES (0, 1)`, i, i-1))
						var after *Sample
						for range 3 {
							after = mustRead(b, s)
							describeChanges(before, after)
						}
						before = after
					}
					each := b.Elapsed() / time.Duration(b.N)
					began = time.Now()
					s.Close()
					if first == 0 {
						first = each
					}
					b.ReportMetric(float64(each)/float64(first), "ratio")
					b.ReportMetric(float64((opening + time.Since(began)).Milliseconds()), "ms/open+close")
				})
			}
		})
	}
}
