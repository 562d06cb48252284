//go:build e2e

package compat_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// parseHelp returns the subcommands, with their aliases, that a help text lists.
func parseHelp(text string) (commands []string) {
	var (
		entry   = regexp.MustCompile(`^   ((?:[\w-]+, )*[\w-]+) `)
		alias   = regexp.MustCompile(`\(alias: ([\w-]+)\)`)
		section string
	)
	for line := range strings.Lines(text) {
		switch {
		case line == "\n": // it may separate groups within a section
		case !strings.HasPrefix(line, " "):
			section = strings.Trim(line, ":\n")
		case strings.HasPrefix(line, strings.Repeat(" ", 12)): // it continues an explanation
		case section == "COMMANDS" && entry.MatchString(line):
			commands = append(commands, strings.Split(entry.FindStringSubmatch(line)[1], ", ")...)
			if match := alias.FindStringSubmatch(line); match != nil {
				commands = append(commands, match[1])
			}
		}
	}
	return commands
}

// A command that parseHelp misses would silently turn off the checks that need it.
func TestParseGroupedHelp(t *testing.T) {
	t.Parallel()
	commands := parseHelp(`COMMANDS
 First:
   run           run a campaign

 Second:
   release-test  run four phases (alias: campaign)

FLAGS
 First:
   --quiet, -q  print less

 Second:
   --seed SEED  choose
`)
	if got, want := fmt.Sprint(commands), "[run release-test campaign]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func (p programs) hasCommand(t *testing.T, program, command string) bool {
	t.Helper()
	commands := parseHelp(p.wholeHelp(t, t.TempDir(), program))
	return slices.Contains(commands, command)
}

// wholeHelp returns the help of a program or a command. If that is only an overview, it returns the help to which the overview refers.
func (p programs) wholeHelp(t *testing.T, dir string, command ...string) string {
	t.Helper()
	help := p.output(t, dir, 0, command[0], slices.Concat(command[1:], []string{"--help"})...)
	if more := regexp.MustCompile(`Run "chaosctl help (\w+)" for all`).FindStringSubmatch(help); more != nil {
		return p.output(t, dir, 0, command[0], "help", more[1])
	}
	return help
}
