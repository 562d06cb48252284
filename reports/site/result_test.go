package site_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/site"
)

func TestResultComesFirstAndNamesEachFailureOnce(t *testing.T) {
	t.Parallel()
	c := storeOwn(t, check.FailAt([]int{3}, "<img> said made-up-4711"), func(h *history.History) {
		h.Roles = history.Roles{{Name: "db", Count: 3, Serves: true, HoldsData: true}}
	})
	summary := strings.Replace(readFiles(t, c.dir)[reports.SummaryFile], `"config": {`, `"config": {"set": {"token": "made-up-4711"},`, 1)
	must(t, os.WriteFile(filepath.Join(c.dir, reports.SummaryFile), []byte(summary), 0o644))
	out := t.TempDir()
	_, err := site.Build(c.checkers, out, []string{c.dir})
	must(t, err)
	files := readFiles(t, out)
	for path, text := range files {
		if strings.Contains(text, "made-up-4711") {
			t.Errorf("%s has the credential", path)
		}
	}
	rest, _, _ := strings.Cut(files[examplePage], `<h2 id="cycles">`)
	if n := strings.Count(rest, "&lt;img&gt; said [redacted]"); n != 1 {
		t.Errorf("the result has the reason %d times", n)
	}
	for _, part := range []string{
		failPill, "in_order in 3 of 3 cycles", c.info.FaultSpec, `href="cycles/partition-c1.html"`, "chaosctl show ",
		fmt.Sprintf("3 cycles with %d acknowledged writes", 3*c.record.Checked()), ">fifo<", "broken 3 of 3", "held 3",
		"Longest outage", ">db/node2<",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("%q is missing or in the wrong place", part)
		}
	}
}

func TestATitleStaysTextAndHasNoPartOfACredential(t *testing.T) {
	t.Parallel()
	c := storeOwn(t, check.Pass(), func(h *history.History) {
		h.CrashLines = []history.CrashLine{{Line: "panic: <img> refuses sesame!4711"}}
	})
	summary := strings.Replace(readFiles(t, c.dir)[reports.SummaryFile], `"config": {`, `"config": {"set": {"token": "sesame!4711"},`, 1)
	must(t, os.WriteFile(filepath.Join(c.dir, reports.SummaryFile), []byte(summary), 0o644))
	out := t.TempDir()
	_, err := site.Build(c.checkers, out, []string{c.dir})
	must(t, err)
	files := readFiles(t, out)
	for path, text := range files {
		if strings.Contains(text, "sesame") || strings.HasSuffix(path, ".html") && strings.Contains(text, "<img>") {
			t.Errorf("%s has the credential or the tag", path)
		}
	}
	if want := "A node crashes: panic: &lt;img&gt; refuses [redacted], "; !strings.Contains(files[examplePage], want) {
		t.Errorf("the page lacks %q", want)
	}
}
