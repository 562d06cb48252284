package deploy_test

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func TestStagesFailOnFailuresAndSkips(t *testing.T) {
	t.Parallel()
	const makefile = `good:
	@true
bad:
	@false
skips:
	@echo '{"Action":"skip","Package":"p","Test":"TestX"}' >bin/test-skips.jsonl
	@touch -d '+1 minute' bin/test-skips.jsonl
`
	for stages, results := range map[string]string{"good": "pass pass", "bad good": "fail pass fail", "good skips": "pass fail fail"} {
		dir := t.TempDir()
		if err := errors.Join(os.CopyFS(dir+"/.ci", os.DirFS("../../.ci")), os.WriteFile(dir+"/Makefile", []byte(makefile), 0o644)); err != nil {
			t.Fatal(err)
		}
		output, err := exec.Command("sh", "-c", `CI=true bash "$0"/.ci/stages `+stages, dir).Output()
		table := `\n\nci: \w+ +\d+:\d\d  ` + strings.ReplaceAll(results, " ", `\nci: \w+ +\d+:\d\d  `) + `\n$`
		if !regexp.MustCompile(table).Match(output) || (err == nil) != strings.HasSuffix(results, "pass") {
			t.Errorf("%s: %v\n%s", stages, err, output)
		}
	}
}
