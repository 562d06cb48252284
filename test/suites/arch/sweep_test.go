package arch_test

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestApplicationsHaveOneQueueAndOneJudge keeps a new kind of subject from getting a loop, a comparison or a verdict of its own.
func TestApplicationsHaveOneQueueAndOneJudge(t *testing.T) {
	t.Parallel()
	const runner = "../../../runner/"
	want := map[string][]string{
		"rows.Judge(":           {"sweep/examine.go"},
		"history.Effect{":       {"sweep/examine.go"},
		"\tqueue    []*plan":    {"sweep/stage.go"},
		"s.Inject(ctx, p.Round": {"sweep/try.go"},
		"s.Report(":             {"sweep/verdict.go"},
		".Take(ctx)":            {"cycle/sweep_stores.go"},
		"sweep.Order{Roles":     {"search/sweep.go"},
	}
	got := map[string][]string{}
	err := filepath.WalkDir(runner, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source := readFile(t, path)
		for text := range want {
			got[text] = append(got[text], slices.Repeat([]string{strings.TrimPrefix(path, runner)}, strings.Count(source, text))...)
		}
		if strings.HasPrefix(path, runner+"suite/") && strings.Contains(source, `"chaosctl/cluster/`) {
			t.Errorf("%s reaches the cluster, although the gate judges nothing", path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for text, files := range want {
		if !slices.Equal(got[text], files) {
			t.Errorf("%q is in %q, and belongs only in %q", text, got[text], files)
		}
	}
}
