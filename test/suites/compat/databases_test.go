//go:build e2e

package compat_test

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"
	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/test/support/freeport"
	"chaosctl/test/support/postgres"
)

// sqliteSample has a database after a crash, a backup and an export.
func sqliteSample() sample { return sample{name: "sqlite", write: writeSQLite, open: openSQLite} }

func writeSQLite(t *testing.T, old programs) written {
	w := newWritten(t.TempDir())
	database := filepath.Join(w.Dir, "old.db")
	s := old.serve(t, database, freeport.New(t))
	s.populate(t)
	w.keepValue(t, "contents", s.contents(t))
	old.output(t, w.Dir, 0, "ai-memory", "--db", database, "backup", "--to", "backups")
	w.Printed["export"] = printed{Stdout: old.output(t, w.Dir, 0, "ai-memory", "--db", database, "export")}
	s.stop(t, syscall.SIGKILL)
	return w
}

func openSQLite(t *testing.T, current programs, w written) {
	dir := w.Dir
	file := func(name string) string { return filepath.Join(dir, name+".db") }
	stored, _ := w.value(t, "contents").(map[string]any)
	export := withLaterExpiry(w.result(t, "export").Stdout)

	current.output(t, dir, 0, "ai-memory", "--db", file("old"), "stats") // The program itself must recover from the crash.
	postponeExpiry(t, file("old"))
	checkContents(t, "database", current, file("old"), stored)
	current.output(t, dir, 0, "ai-memory", "--db", file("new"), "stats")
	if diff := cmp.Diff(sqliteSchema(t, file("new")), sqliteSchema(t, file("old"))); diff != "" {
		t.Errorf("the schemas differ (-new database +upgraded database):\n%s", diff)
	}

	current.output(t, dir, 0, "ai-memory", "--db", file("restored"), "restore", "--from", "backups")
	postponeExpiry(t, file("restored"))
	checkContents(t, "backup", current, file("restored"), stored)

	if r := current.runWithInput(t, dir, export, "ai-memory", "--db", file("imported"), "import", "--trust-source"); r.status != 0 {
		t.Fatalf("import: %+v", r)
	}
	imported := current.output(t, dir, 0, "ai-memory", "--db", file("imported"), "export")
	before, after := decode(t, export), decode(t, imported)
	for _, lost := range slices.Concat(
		lostValues("export", before, after, "exported_at", "links"),
		lostValues("export.links", at(before, "links"), at(after, "links"), "created_at"), // as in ai-memory 0.6.0, a link gets the time of its import
	) {
		t.Error(lost)
	}
}

// withLaterExpiry lets the memories in JSON expire a century later. A stored sample outlives its short memory within hours.
func withLaterExpiry(text string) string {
	return regexp.MustCompile(`("expires_at": ?")20`).ReplaceAllString(text, "${1}21")
}

// postponeExpiry does the same in a database. It changes only the number by which the server filters, and not the text that it shows.
func postponeExpiry(t *testing.T, file string) {
	t.Helper()
	conn, err := sqlite.OpenConn(file, sqlite.OpenReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := sqlitex.ExecuteTransient(conn, `UPDATE memories SET expires_ns = expires_ns + 3000000000000000000`, nil); err != nil {
		t.Fatal(err)
	}
}

func checkPostgres(t *testing.T, old, current programs) {
	pg := postgres.Start(t)
	upgraded, fresh := pg.NewDatabase(t, "old"), pg.NewDatabase(t, "new")
	s := old.serve(t, upgraded, freeport.New(t))
	s.populate(t)
	stored := s.contents(t)
	s.stop(t, syscall.SIGTERM)

	checkContents(t, "database", current, upgraded, stored)
	current.output(t, t.TempDir(), 0, "ai-memory", "--db", fresh, "stats")
	if diff := cmp.Diff(postgresSchema(t, fresh), postgresSchema(t, upgraded)); diff != "" {
		t.Errorf("the schemas differ (-new database +upgraded database):\n%s", diff)
	}
}

// checkContents requires that a database shows what it showed to the release, and that its memories can change.
func checkContents(t *testing.T, name string, current programs, database string, stored map[string]any) {
	t.Helper()
	s := current.serve(t, database, freeport.New(t))
	requireValues(t, name, stored, s.contents(t), "exported_at", "db_size_bytes")
	if at(s.call(t, "GET", "/search?q=%E7%95%8C", ""), "results", 0, "id") == nil { // 界
		t.Errorf("%s: search does not find a part of a Chinese word", name)
	}
	id, _ := at(stored, "/search?q=narwhal", "results", 0, "id").(string)
	s.call(t, "PUT", "/memories/"+id, `{"content": "changed again by an orca"}`)
	if found := at(s.call(t, "GET", "/search?q=orca", ""), "results", 0, "id"); found != id {
		t.Errorf("%s: search finds %v after an update of %s", name, found, id)
	}
	s.call(t, "DELETE", "/memories/"+id, "")
	s.call(t, "POST", "/memories", `{"title": "new", "content": "after the upgrade"}`)
	s.stop(t, syscall.SIGTERM)
}

// sqliteSchema lists objects and their columns. It does not use their SQL, which has comments.
func sqliteSchema(t *testing.T, file string) []string {
	t.Helper()
	conn, err := sqlite.OpenConn(file, sqlite.OpenReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	var lines []string
	err = sqlitex.ExecuteTransient(conn, `
		SELECT concat_ws(' ', type, name) FROM sqlite_schema
		UNION SELECT concat_ws(' ', s.name, c.name, c.type, c."notnull", c.dflt_value, c.pk) FROM sqlite_schema s, pragma_table_info(s.name) c
		UNION SELECT concat_ws(' ', s.name, c.seqno, c.name, c."desc") FROM sqlite_schema s, pragma_index_xinfo(s.name) c
		ORDER BY 1`, &sqlitex.ExecOptions{ResultFunc: func(row *sqlite.Stmt) error {
		lines = append(lines, row.ColumnText(0))
		return nil
	}})
	if err != nil || len(lines) == 0 {
		t.Fatalf("read the schema of %s: %d lines: %v", file, len(lines), err)
	}
	return lines
}

func postgresSchema(t *testing.T, url string) []string {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	rows, _ := conn.Query(t.Context(), `
		SELECT indexdef FROM pg_indexes WHERE schemaname = current_schema
		UNION SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default)
			FROM information_schema.columns WHERE table_schema = current_schema
		ORDER BY 1`)
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(lines) == 0 {
		t.Fatalf("read the schema of %s: %d lines: %v", url, len(lines), err)
	}
	return lines
}

// migrationsSample also finds a missing migration that leaves no mark in the schema.
func migrationsSample() sample {
	write := func(t *testing.T, old programs) written {
		w := newWritten(t.TempDir())
		w.keepValue(t, "migrations", listMigrations(t, old.source))
		return w
	}
	open := func(t *testing.T, current programs, w written) {
		requireAll(t, "server", keySet(w.value(t, "migrations")), listMigrations(t, current.source))
	}
	return sample{name: "migrations", write: write, open: open}
}

func listMigrations(t *testing.T, source string) set {
	t.Helper()
	found := set{}
	err := fs.WalkDir(os.DirFS(source), "server", func(file string, _ fs.DirEntry, err error) error {
		if folder, name := path.Split(file); path.Base(folder) == "migrations" {
			number, _, _ := strings.Cut(name, "_")
			found["migration "+number+" in "+path.Base(path.Dir(path.Clean(folder)))] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
