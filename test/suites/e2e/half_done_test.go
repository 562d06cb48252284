//go:build e2e

package e2e_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/repeat"
	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/needs"
)

// sqlshopProject has the description shop.yaml of test/services/sqlshop, with some lines more.
func sqlshopProject(t *testing.T, engine, lines string) project {
	t.Helper()
	p := project{newWorkspace(t, currentUser()), t}
	if err := gobuild.Programs(t.Context(), p.dir, "chaosctl/test/services/sqlshop"); err != nil {
		t.Fatal(err)
	}
	description := string(fileContent(t, "../../services/sqlshop/"+engine+".yaml"))
	p.save("shop.yaml", strings.ReplaceAll(description, "command: sqlshop", "command: ./sqlshop")+lines)
	return p
}

func aloneWith(operation, fault, request string) string {
	return fmt.Sprintf(`on operation %q %s(request=%q,count=1,for=4s) with(burst=1)`, operation, fault, request)
}

func TestHalfDoneOperationFailsUntilItIsFixed(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := sqlshopProject(t, "postgres", "")
	s := p.ask(1, "run", "--system", "shop.yaml", "--set", "bugs=half_user", "--cycles", "1", "--max-recovery", "3s",
		"--schedule", aloneWith("signup", "drop_acks", "INSERT INTO users"))
	f := s.Failures[0]
	if want := "signup is half done if the response to api → db: INSERT INTO users is lost"; f.Title != want {
		t.Errorf("the title is %q, want %q", f.Title, want)
	}
	p.wantReplay(1, metrics.SameFailure, f.Reproducer, "--cycles", "1")
	fixed := p.ask(0, "replay", filepath.Dir(f.Reproducer), "--system", "shop.yaml", "--set", "bugs=none")
	hits := repeat.Rate{Failed: 1, Cycles: 1}.Hits()
	if fixed.Database.Compared != hits || len(fixed.Database.Differences) > 0 {
		t.Errorf("after the fix, the comparison is %+v", fixed.Database)
	}
}

func TestDamageFailsUntilItIsAccepted(t *testing.T) {
	t.Parallel()
	deposit := func(lines string) result {
		return sqlshopProject(t, "mariadb", lines).run(t, currentUser(), "run", "--system", "shop.yaml", "--set", "bugs=double_deposit",
			"--cycles", "1", "--max-recovery", "3s", "--schedule", aloneWith("deposit", "drop_acks", "UPDATE accounts"))
	}
	const line = "all_or_nothing: {except: [accounts.balance], strict: false}"
	r := deposit("")
	r.wantStatus(t, 1)
	wantPhrases(t, "the result", r.stdout, "deposit is done twice", line)
	r = deposit(line + "\n")
	r.wantStatus(t, 0)
	wantPhrases(t, "the result", r.stdout, "heartbeats")
}

func TestSearchFindsThePlantedDifferencesAlone(t *testing.T) {
	needs.Long(t)
	planted := []string{
		"deposit is done twice", "discard is acknowledged, but incomplete", "order is acknowledged, but incomplete", "signup is half done",
	}
	for _, engine := range []string{"postgres", "mariadb"} {
		for bugs, want := range map[string][]string{"none": nil, "half_user,double_deposit,kept_draft,unpaid_order": planted} {
			t.Run(engine+" "+bugs, func(t *testing.T) {
				s := sqlshopProject(t, engine, "").ask(min(1, len(want)), "run", "--system", "shop.yaml", "--set", "bugs="+bugs, "--for", "2m", "--max-recovery", "5s")
				var got []string
				for _, d := range s.Database.Differences {
					isDoubleClick := d.Operation == "signup" && d.Kind == history.Contested && len(d.Damage) == 0
					if isDoubleClick && want != nil { // half_user refuses a second signup, unless both run at once
						continue
					}
					got = append(got, d.Operation+" is "+string(d.Kind))
					if len(d.Damage) == 0 {
						t.Errorf("%v is only listed", d)
					}
				}
				slices.Sort(got)
				if !slices.Equal(slices.Compact(got), want) || s.Database.Compared == 0 {
					t.Errorf("got %+v, want %q", s.Database, want)
				}
			})
		}
	}
}
