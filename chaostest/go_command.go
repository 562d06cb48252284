package chaostest

import (
	"flag"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"chaosctl/reports"
)

const seedVariable = "CHAOSTEST_SEED"

// Build builds a main package, such as "./cmd/server" or "chaosctl/cmd/ai-memory", and returns the path of the program for
// Campaign.Program. A package of another module must be a tool in go.mod. The program is removed after the test.
func Build(tb testing.TB, pkg string) string {
	tb.Helper()
	_, ctx := limit(tb)
	dir := mustHaveMain(tb).dir
	program := filepath.Join(tb.TempDir(), path.Base(path.Join(dir, pkg)))
	cmd := exec.CommandContext(ctx, "go", append(append([]string{"build"}, buildFlags()...), "-o", program, pkg)...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		tb.Fatalf("chaostest: build %s: %v\n%s", pkg, err, out)
	}
	return program
}

// buildFlags returns the flags of the test binary that select its files. They also let Go reuse the compiled packages.
func buildFlags() (flags []string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	for _, s := range info.Settings {
		if s.Key == "-tags" || s.Key == "-trimpath" {
			flags = append(flags, s.Key+"="+s.Value)
		}
	}
	return flags
}

// testPattern returns the value of -run for one test.
func testPattern(test string) string {
	levels := strings.Split(test, "/")
	for i, name := range levels {
		levels[i] = "^" + regexp.QuoteMeta(name) + "$"
	}
	return strings.Join(levels, "/")
}

// repeatCommand returns a shell command that runs one test with a seed, from any directory.
func (p *process) repeatCommand(test, seed string) string {
	words := append([]string{seedVariable + "=" + seed, "go", "test", "-C", p.dir, "-count=1"}, buildFlags()...)
	if timeout := flag.Lookup("test.timeout").Value.String(); timeout != "10m0s" { // the default of go test
		words = append(words, "-timeout="+timeout)
	}
	words = append(words, "-run", testPattern(test))
	for i, word := range words {
		words[i] = reports.ShellQuote(word)
	}
	return strings.Join(words, " ")
}
