//go:build e2e

package deploy_test

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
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
explains:
	@printf '%s\n' '{"Action":"output","Package":"p","Test":"TestX","Output":"    x_test.go:9: $(REASON)\n"}' >bin/test-explains.jsonl
	@echo '{"Action":"skip","Package":"p","Test":"TestX"}' >>bin/test-explains.jsonl
	@touch -d '+1 minute' bin/test-explains.jsonl
long: REASON := needs the build tag long
long: explains
root: REASON := needs root with its capabilities
root: explains
garbled:
	@echo '{"Action":' >bin/test-garbled.jsonl
	@touch -d '+1 minute' bin/test-garbled.jsonl
variable:
	@test '$(TAGS)' = e2e
sends:
	@timeout 60 sh -c 'nice >pipe'
receives:
	@test "$$(timeout 60 cat pipe)" -gt "$$(nice)" || test "$$(nice)" = 19
`
	for stages, results := range map[string]string{
		"good":                "pass pass",
		"bad good":            "fail pass fail",
		"good skips":          "pass pass fail fail",
		"long":                "pass pass",
		"root":                "pass fail fail",
		"garbled":             "pass fail fail",
		"'variable TAGS=e2e'": "pass pass",

		"good --lane receives --background sends": "pass pass pass pass",
		"--lane bad --background":                 "fail fail",
		"--lane --background bad":                 "fail fail",
		"--lane --background skips":               "pass fail fail",
	} {
		dir := t.TempDir()
		if err := errors.Join(os.CopyFS(dir+"/.ci", os.DirFS("../../../.ci")), os.WriteFile(dir+"/Makefile", []byte(makefile), 0o644), syscall.Mkfifo(dir+"/pipe", 0o600)); err != nil {
			t.Fatal(err)
		}
		output, err := exec.Command("sh", "-c", `CI=true bash "$0"/.ci/stages `+stages, dir).Output()
		table := `\n\nci: [\w =]+ \d+:\d\d  ` + strings.ReplaceAll(results, " ", `\nci: [\w =]+ \d+:\d\d  `) + `\n$`
		if !regexp.MustCompile(table).Match(output) || (err == nil) != strings.HasSuffix(results, "pass") {
			t.Errorf("%s: %v\n%s", stages, err, output)
		}
	}
}
