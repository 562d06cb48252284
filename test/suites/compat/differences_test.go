//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/needs"
)

// describeShop returns a folder with the release's application on PostgreSQL, and with some lines more in its shop.yaml.
func describeShop(t *testing.T, old programs, lines string) string {
	t.Helper()
	needs.Namespaces(t)
	dir := t.TempDir()
	shop := old.testFolder(t, "sqlshop")
	if err := gobuild.ProgramsOf(t.Context(), old.source, dir, shop); err != nil {
		t.Fatal(err)
	}
	description := readFile(t, filepath.Join(old.source, shop, "postgres.yaml"))
	writeFile(t, filepath.Join(dir, "shop.yaml"), strings.ReplaceAll(description, "command: sqlshop", "command: ./sqlshop")+lines)
	return dir
}

// loseResponse returns the schedule that runs an operation alone, and loses the response to one of its requests.
func loseResponse(operation, request string) string {
	return fmt.Sprintf(`on operation %q drop_acks(request=%q,count=1,for=4s) with(burst=1)`, operation, request)
}

func runShop(bug, schedule string) []string {
	return []string{"run", "--system", "shop.yaml", "--set", "bugs=" + bug, "--max-recovery", "3s", "--schedule", schedule}
}

// listedDifferenceSample has a difference in the database that the release has listed under a pass.
func listedDifferenceSample(r release) sample {
	run := runShop("double_deposit", loseResponse("deposit", "UPDATE accounts"))
	listed := "deposit is done twice"
	if r.hasRaces { // such a release fails the second deposit
		run = runShop("half_user", `on operation "signup" race with(burst=1,clients=1)`)
		listed = "signup is acknowledged despite a conflict"
	}
	write := func(t *testing.T, old programs) written {
		dir := describeShop(t, old, "")
		old.record(t, dir, passed, run...)
		return keepCampaign(t, old, dir, passed)
	}
	open := func(t *testing.T, current programs, w written) {
		openCampaign(t, current, w)
		stored := pick(t, at(storedSummary(t, w.Dir), "database"), "compared", "differences")
		requireValues(t, "check", stored, at(current.ask(t, w.Dir, passed, "check "+folder), 0, "summary", "database"))
		if text := current.output(t, w.Dir, passed, "chaosctl", "check", folder); !strings.Contains(text, listed) {
			t.Errorf("check does not list the difference:\n%s", text)
		}
	}
	return sample{name: "listed_difference", write: write, open: open}
}

// failedDifferenceSample has one that fails because of all_or_nothing.
func failedDifferenceSample() sample {
	run := runShop("half_user", loseResponse("signup", "INSERT INTO users"))
	write := func(t *testing.T, old programs) written {
		dir := describeShop(t, old, "all_or_nothing: {except: [visits]}\n")
		old.record(t, dir, failed, run...)
		return keepCampaign(t, old, dir, failed)
	}
	open := func(t *testing.T, current programs, w written) {
		openCampaign(t, current, w)
		requireSameFailures(t, current, w.Dir, "signature", "title", "interruption", "request", "known_entries")
	}
	rerun := func(t *testing.T, current programs, w written) {
		copyReproducer(t, w.Dir)
		requireSameFailureInReplay(t, current, w.Dir)
		checkPrintedEntries(t, current, w.Dir, run)
	}
	return sample{"failed_difference", write, open, rerun}
}
