//go:build integration

package sqlstate

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// feedStep is a statement of the application, and the changes that the next Take returns.
type feedStep struct{ statement, want string }

func openFeed(t *testing.T, server Server, except ...string) *Feed {
	t.Helper()
	feed, err := OpenFeed(t.Context(), []Server{server}, except)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(feed.Disconnect)
	return feed
}

func expectChanges(t *testing.T, feed *Feed, app client, steps []feedStep) {
	t.Helper()
	for _, step := range steps {
		app.must(step.statement)
		changes, err := feed.Take(t.Context())
		var got strings.Builder
		for _, c := range changes {
			fmt.Fprintf(&got, "%s%v:%s>%s;", c.Table, c.Key, cellsOf(c.Old), cellsOf(c.New))
		}
		if err != nil || got.String() != step.want {
			t.Errorf("%s: got %q and %v, want %q", step.statement, &got, err, step.want)
		}
	}
}

func TestFeedHasEachCommittedChangeOnce(t *testing.T) {
	for _, engine := range []Engine{PostgreSQL, MySQL} {
		t.Run(string(engine), func(t *testing.T) {
			t.Parallel()
			server := startServer(t, engine)
			app := connect(t, server, "app")
			app.must("CREATE TABLE t (id int PRIMARY KEY, n int, secret int); CREATE TABLE skipped " + keyed)
			openFeed(t, server, "t").Disconnect() // Its triggers stay, with the numbers that the next Feed uses for another table.
			feed := openFeed(t, server, "skipped", "t.secret")
			expectChanges(t, feed, app, []feedStep{
				{"INSERT INTO t VALUES (1, 5, 9); INSERT INTO skipped VALUES (1, 1)", "t[id]:>map[id:1 n:5];"},
				{"BEGIN; UPDATE t SET n = 6", ""},
				{"COMMIT", "t[id]:map[id:1 n:5]>map[id:1 n:6];"},
				{"BEGIN; DELETE FROM t; ROLLBACK", ""},
				{"DELETE FROM t", "t[id]:map[id:1 n:6]>;"},
			})
			feed.Close()
			if left := countTriggers(app); left != "0" {
				t.Errorf("%s triggers are left", left)
			}
		})
	}
}

func TestFeedLetsTheApplicationCopyADatabase(t *testing.T) {
	t.Parallel()
	server := startServer(t, PostgreSQL)
	if err := withSession(t.Context(), server, "app", func(s session) error { return s.exec(t.Context(), "CREATE TABLE public.t "+keyed) }); err != nil {
		t.Fatal(err)
	}
	feed, err := OpenFeed(t.Context(), []Server{server}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer feed.Close()
	if _, err := feed.Take(t.Context()); err != nil {
		t.Fatal(err)
	}
	connect(t, server, "").must("CREATE DATABASE tenant TEMPLATE app")
	connect(t, server, "app").must("INSERT INTO t VALUES (1, 1)")
	if changes, err := feed.Take(t.Context()); len(changes) != 1 {
		t.Errorf("after the copy, it has read %d changes and %v", len(changes), err)
	}
}

func TestFeedFollowsNewTables(t *testing.T) {
	for engine, c := range map[Engine]struct{ cascade, tenant, billing string }{
		PostgreSQL: {" CASCADE", "app.", "billing.invoices"},
		MySQL:      {"", "", "invoices"},
	} {
		t.Run(string(engine), func(t *testing.T) {
			t.Parallel()
			server := startServer(t, engine)
			app := connect(t, server, "app")
			feed := openFeed(t, server, "skipped")
			const inserted = "t[id]:>map[id:1 n:5];"
			ofTenant := func(name string) string {
				return "tenant_*.t[id chaosctl_tenant]:>map[chaosctl_tenant:" + c.tenant + name + " id:1 n:5];"
			}
			expectChanges(t, feed, app, []feedStep{
				{"CREATE TEMPORARY TABLE scratch " + keyed, ""},
				{"CREATE TABLE t " + keyed + "; CREATE TABLE skipped " + keyed, ""},
				{"INSERT INTO t VALUES (1, 5); INSERT INTO skipped VALUES (1, 5); INSERT INTO scratch VALUES (1, 5)", inserted},
				{"DELETE FROM t; DROP TABLE t; CREATE TABLE t " + keyed, "t[id]:map[id:1 n:5]>;"},
				{"INSERT INTO t VALUES (1, 5)", inserted},
				{"ALTER TABLE t ADD m int", ""},
				{"INSERT INTO t VALUES (2, 5, 6)", "t[id]:>map[id:2 m:6 n:5];"},
				{"CREATE SCHEMA billing; CREATE TABLE billing.invoices " + keyed, ""},
				{"INSERT INTO billing.invoices VALUES (1, 5)", c.billing + "[id]:>map[id:1 n:5];"},
				{"CREATE SCHEMA tenant_1736500000123; CREATE TABLE tenant_1736500000123.t " + keyed, ""},
				{"INSERT INTO tenant_1736500000123.t VALUES (1, 5)", ofTenant("tenant_1736500000123")},
				{"CREATE SCHEMA tenant_acme; CREATE TABLE tenant_acme.t " + keyed, ""},
				{"INSERT INTO tenant_acme.t VALUES (1, 5)", ofTenant("tenant_acme")},
				{"DROP SCHEMA tenant_acme" + c.cascade, ""},
				{"DROP SCHEMA " + feedName + c.cascade, ""},
				{"DELETE FROM billing.invoices", c.billing + "[id]:map[id:1 n:5]>;"},
			})
			other := connect(t, server, "app")
			other.must("CREATE TABLE busy " + keyed + "; CREATE TABLE idle " + keyed)
			other.must("BEGIN; INSERT INTO busy VALUES (1, 1)")
			expectChanges(t, feed, app, []feedStep{{"SELECT 1", ""}, {"INSERT INTO idle VALUES (1, 5)", "idle[id]:>map[id:1 n:5];"}})
			expectChanges(t, feed, other, []feedStep{{"COMMIT", ""}, {"DELETE FROM busy", "busy[id]:map[id:1 n:1]>;"}})
		})
	}
}

func TestFeedReportsTruncateAsADeletion(t *testing.T) {
	t.Parallel()
	server := startServer(t, PostgreSQL)
	app := connect(t, server, "app")
	app.must("CREATE SCHEMA t_9f3a; CREATE TABLE t_9f3a.t " + keyed + "; CREATE TABLE t " + keyed + "; INSERT INTO t VALUES (1, 1), (2, 2)")
	expectChanges(t, openFeed(t, server), app, []feedStep{
		{"TRUNCATE t", "t[id]:map[]>;"},
		{"TRUNCATE t_9f3a.t", "t_*.t[id chaosctl_tenant]:map[]>;"},
	})
}

// A session that is read all the time never becomes idle, so the Feed itself must leave the database.
func TestFeedLeavesADatabaseThatIsCopiedOrDropped(t *testing.T) {
	t.Parallel()
	server := startServer(t, PostgreSQL)
	feed := openFeed(t, server)
	admin := connect(t, server, "")
	execWhileTaking := func(statement string) {
		done := make(chan error, 1)
		for started := false; len(done) == 0 && wait.Sleep(t.Context(), 20*time.Millisecond); started = true {
			if _, err := feed.Take(t.Context()); err != nil {
				t.Errorf("during %s: %v", statement, err)
			}
			if !started {
				go func() { done <- admin.exec(t.Context(), statement) }()
			}
		}
		if err := <-done; err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	execWhileTaking("CREATE DATABASE tenant_12 TEMPLATE app")
	execWhileTaking("DROP DATABASE app")
	expectChanges(t, feed, connect(t, server, "tenant_12"), []feedStep{
		{"CREATE TABLE t " + keyed, ""},
		{"INSERT INTO t VALUES (1, 5)", "t[id chaosctl_tenant]:>map[chaosctl_tenant:tenant_12 id:1 n:5];"},
	})
}

func TestTenantsHaveOneName(t *testing.T) {
	for name, want := range map[string]struct{ initial, late string }{
		"billing":                      {"billing", "billing"},
		"oauth2":                       {"oauth2", "*"},
		"tenant_acme":                  {"tenant_acme", "tenant_*"},
		"my_tenant_7":                  {"my_tenant_*", "my_tenant_*"},
		"t_f9a3":                       {"t_*", "t_*"},
		"t_deadbeef-12ab-4c3d-8e9f-01": {"t_*", "t_*"},
		"tenant1736500000123":          {"*", "*"},
	} {
		initial := (&Feed{initial: map[string]bool{name: true}}).maskTenant(name)
		if late := new(Feed).maskTenant(name); initial != want.initial || late != want.late {
			t.Errorf("%s: got %s and %s, want %v", name, initial, late, want)
		}
	}
}

func cellsOf(row []byte) string {
	var cells map[string]any
	if json.Unmarshal(row, &cells) != nil {
		return string(row)
	}
	return fmt.Sprint(cells)
}

const keyed = "(id int PRIMARY KEY, n int)"

func countTriggers(app client) string {
	return app.value("SELECT count(*) FROM information_schema.triggers WHERE trigger_name LIKE 'chaosctl%'")
}
