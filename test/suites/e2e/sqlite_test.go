//go:build e2e

package e2e_test

import (
	"strings"
	"testing"
)

func sqliteProject(t *testing.T) project {
	p := project{newWorkspace(t, currentUser()), t}
	for _, name := range []string{"sqlite_bank.py", "sqlite_bank.yaml"} {
		p.save(name, string(fileContent(t, "testdata/"+name)))
	}
	return p
}

func TestCommitsOfSQLiteGetAnErrorAKillAndARace(t *testing.T) {
	t.Parallel()
	const commit = "node → SQLite: COMMIT bank.db"
	for name, c := range map[string]struct{ flags, fault, title string }{
		"error": {"--set variant=no-transaction", "sqlite_error(nth=2)", "transfer is half done if " + commit + " gets an I/O error"},
		"kill": {
			"--set variant=no-transaction --set journal=delete --lab plain", "sqlite_kill(nth=2)",
			"transfer is half done if the caller is killed at " + commit,
		},
		"race": {"--set variant=checks-early", "race", "transfer is done twice if a second transfer runs before node → SQLite: BEGIN bank.db"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := strings.Fields("run --system sqlite_bank.yaml --cycles 1 --max-recovery 2s " + c.flags + " --schedule")
			s := sqliteProject(t).ask(1, append(run, `on operation "transfer" `+c.fault+" with(burst=1)")...)
			if len(s.Failures) != 1 || s.Failures[0].Title != c.title {
				t.Errorf("the failures are %+v, want %q", s.Failures, c.title)
			}
		})
	}
}

func TestTransactionOfSQLitePasses(t *testing.T) {
	t.Parallel()
	schedule := `on operation "transfer" sqlite_error then at once on operation "transfer" sqlite_kill then at once on operation "transfer" race with(burst=1)`
	s := sqliteProject(t).ask(0, "run", "--system", "sqlite_bank.yaml", "--set", "journal=delete", "--cycles", "1", "--schedule", schedule)
	if s.Database.Compared != 3 || len(s.Database.Differences) > 0 {
		t.Errorf("the comparison is %+v", s.Database)
	}
}

func TestSearchThatReadsNoDataIsInconclusive(t *testing.T) {
	t.Parallel()
	s := sqliteProject(t).ask(3, "run", "--system", "sqlite_bank.yaml", "--set", "variant=in-memory", "--for", "10s")
	wantPhrases(t, "the reasons", strings.Join(s.Reasons, "\n"), "the data of node, private.db (its lock is never released) was not read", "all_or_nothing: false")
}
