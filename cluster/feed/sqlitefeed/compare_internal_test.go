package sqlitefeed

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"
)

const schema = `CREATE TABLE orders (id integer PRIMARY KEY, name text COLLATE NOCASE, total real, secret text, twice AS (2 * id));
CREATE TABLE "a ""note""" (text);
CREATE TABLE pairs (a, b, c, PRIMARY KEY (b, a)) WITHOUT ROWID;
CREATE VIRTUAL TABLE words USING fts5(text);
CREATE TABLE ignored (x);
WITH RECURSIVE n(i) AS (VALUES (1) UNION SELECT i + 1 FROM n LIMIT 2000) INSERT INTO orders SELECT i, 'ann', 1.5, 'x' FROM n;`

// writer has a database, and the image after its last commit.
type writer struct {
	tb   testing.TB
	conn *sqlite.Conn
	path string
	last image
}

func newWriter(tb testing.TB, journal string) *writer {
	w := &writer{tb: tb, path: filepath.Join(tb.TempDir(), "shop.db")}
	var err error
	if w.conn, err = sqlite.OpenConn(w.path, sqlite.OpenCreate|sqlite.OpenReadWrite); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { w.conn.Close() })
	w.commit("PRAGMA journal_mode = " + journal + "; PRAGMA synchronous = OFF;" + schema)
	return w
}

// commit runs statements, and returns their changes.
func (w *writer) commit(statements string) string {
	w.tb.Helper()
	for statement := range strings.SplitSeq(strings.TrimSuffix(statements, ";"), ";") {
		if err := sqlitex.ExecuteTransient(w.conn, statement, nil); err != nil {
			w.tb.Fatal(err)
		}
	}
	now, err := readImage(w.path)
	if err != nil {
		w.tb.Fatal(err)
	}
	p := w.last.patchTo(now)
	changes, err := compare(w.last, w.last.with(p), p.pages, func(table, column string) bool { return table == "ignored" || column == "secret" })
	if err != nil {
		w.tb.Fatal(err)
	}
	w.last = now
	var texts []string
	for _, c := range changes {
		texts = append(texts, fmt.Sprintf("%s %v: %s > %s", c.Table, c.Key, c.Old, c.New))
	}
	return strings.ReplaceAll(strings.Join(texts, "\n"), `"`, "")
}

func TestChangesOfACommit(t *testing.T) {
	t.Parallel()
	for _, journal := range []string{"wal", "delete"} {
		w := newWriter(t, journal)
		for _, c := range []struct{ statements, want string }{
			{"UPDATE orders SET name = 'ANN' WHERE id = 7", "orders [id]: {id:7,name:ann,total:1.5} > {id:7,name:ANN,total:1.5}"},
			{"DELETE FROM orders WHERE id = 1999", "orders [id]: {id:1999,name:ann,total:1.5} > "},
			{`INSERT INTO "a ""note""" VALUES (x'00ff')`, "a note [_rowid_]:  > {_rowid_:1,text:00ff}"},
			{"PRAGMA wal_checkpoint(RESTART); INSERT INTO pairs VALUES (1, 'x', NULL)", "pairs [b a]:  > {a:1,b:x,c:null}"},
			{"PRAGMA cache_size = 1; BEGIN; UPDATE orders SET name = hex(zeroblob(200)); ROLLBACK", ""},
			{"INSERT INTO words VALUES ('a'); INSERT INTO ignored VALUES (1); UPDATE orders SET secret = 'y'", ""},
			{"VACUUM", ""},
			{"CREATE TABLE later AS SELECT 1 AS x", ""},
			{"UPDATE later SET x = 2", "later [_rowid_]: {_rowid_:1,x:1} > {_rowid_:1,x:2}"},
		} {
			if got := w.commit(c.statements); got != c.want {
				t.Errorf("%s in mode %s: got %q, want %q", c.statements, journal, got, c.want)
			}
		}
	}
}

// BenchmarkCommit prints the cost of following one insert into a table of several sizes.
func BenchmarkCommit(b *testing.B) {
	for _, rows := range []int{0, 20_000, 200_000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			w := newWriter(b, "wal")
			w.commit(fmt.Sprintf("WITH RECURSIVE n(i) AS (VALUES (1) UNION SELECT i + 1 FROM n LIMIT %d) "+
				"INSERT INTO orders SELECT NULL, hex(randomblob(100)), 1, '' FROM n", rows))
			for b.Loop() {
				w.commit("INSERT INTO orders VALUES (NULL, 'bob', 2, '')")
			}
			b.ReportMetric(float64(len(w.last))/(1<<20), "MiB")
		})
	}
}
