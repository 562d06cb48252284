//go:build integration

package sqlstate

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestFeedHasEachCommittedChangeOnce(t *testing.T) {
	for _, engine := range []Engine{PostgreSQL, MySQL} {
		t.Run(string(engine), func(t *testing.T) {
			t.Parallel()
			server := startServer(t, engine)
			app := connect(t, server, "app")
			app.must("CREATE TABLE t (id int PRIMARY KEY, n int, secret int); CREATE TABLE skipped " + keyed)
			feed, err := OpenFeed(t.Context(), []Server{server}, []string{"skipped", "t.secret"})
			if err != nil {
				t.Fatal(err)
			}
			defer feed.Close()
			for _, step := range []step{
				{"INSERT INTO t VALUES (1, 5, 9); INSERT INTO skipped VALUES (1, 1)", "t[id]:>map[id:1 n:5];"},
				{"BEGIN; UPDATE t SET n = 6", ""},
				{"COMMIT", "t[id]:map[id:1 n:5]>map[id:1 n:6];"},
				{"BEGIN; DELETE FROM t; ROLLBACK", ""},
				{"DELETE FROM t", "t[id]:map[id:1 n:6]>;"},
			} {
				app.must(step.statement)
				changes, err := feed.Take(t.Context())
				got := ""
				for _, c := range changes {
					got += fmt.Sprintf("%s%v:%s>%s;", c.Table, c.Key, cellsOf(c.Old), cellsOf(c.New))
				}
				if err != nil || got != step.want {
					t.Errorf("%s: got %q and %v, want %q", step.statement, got, err, step.want)
				}
			}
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

func cellsOf(row []byte) string {
	var cells map[string]any
	if json.Unmarshal(row, &cells) != nil {
		return string(row)
	}
	return fmt.Sprint(cells)
}
