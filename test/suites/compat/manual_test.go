//go:build e2e

package compat_test

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func manualSample() sample {
	write := func(t *testing.T, old programs) written {
		w := newWritten(t.TempDir())
		w.keepValue(t, "commands", manualCommands(t, old.source))
		return w
	}
	return sample{name: "manual", write: write, open: checkManual}
}

// checkManual looks for each command and flag of the release's manual in the help of this tree. It runs none of them, because many need
// the reader's own service. The other checks run each kind of command once.
func checkManual(t *testing.T, current programs, w written) {
	dir := w.Dir
	commands := parseHelp(current.wholeHelp(t, dir, "chaosctl"))
	helps := map[string]string{}
	var lines [][]string
	if err := json.Unmarshal([]byte(w.result(t, "commands").Stdout), &lines); err != nil {
		t.Fatal(err)
	}
	if len(lines) < 100 {
		t.Errorf("found only %d commands in the manual", len(lines))
	}
	for _, words := range lines {
		name := words[0]
		if !slices.Contains(commands, name) {
			t.Errorf("the command is gone: chaosctl %s", strings.Join(words, " "))
			continue
		}
		if helps[name] == "" {
			helps[name] = current.wholeHelp(t, dir, "chaosctl", name)
			for _, subcommand := range parseHelp(helps[name]) {
				helps[name] += current.wholeHelp(t, dir, "chaosctl", name, subcommand)
			}
		}
		for _, word := range words {
			flag, _, _ := strings.Cut(word, "=")
			if strings.HasPrefix(flag, "--") && !regexp.MustCompile(` `+regexp.QuoteMeta(flag)+`[ ,\n]`).MatchString(helps[name]) {
				t.Errorf("the flag %s is gone: chaosctl %s", flag, strings.Join(words, " "))
			}
		}
	}
}

// manualCommands returns the words after "chaosctl" in each command line of the users' pages, without quoted text and nested commands.
func manualCommands(t *testing.T, source string) (commands [][]string) {
	t.Helper()
	var (
		block   = regexp.MustCompile("(?s)```(?:sh|console)\n.*?```")
		command = regexp.MustCompile(`(?m)^[ $]*(?:sudo )?(?:bin/)?chaosctl ([a-z].*)`)
		ignored = regexp.MustCompile(`'[^']*'|"[^"]*"| (--|#|\||&&?) .*`)
	)
	pages := []string{filepath.Join(source, "README.md")}
	for _, folder := range []string{"start", "guides", "reference"} {
		pages = append(pages, glob(t, source, "docs/"+folder+"/*.md")...)
	}
	for _, page := range pages {
		for _, text := range block.FindAllString(strings.ReplaceAll(readFile(t, page), "\\\n", ""), -1) {
			for _, match := range command.FindAllStringSubmatch(text, -1) {
				commands = append(commands, strings.Fields(ignored.ReplaceAllString(match[1], "")))
			}
		}
	}
	return commands
}
