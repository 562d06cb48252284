package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/appdoc"
)

// recordedFlags are the commands and flags of ai-memory 0.6.0.
type recordedFlags struct {
	Global   []recordedFlag             `json:"global"`
	Commands map[string]recordedCommand `json:"commands"`
}

type recordedCommand struct {
	Arguments []string       `json:"arguments"`
	Options   []recordedFlag `json:"options"`
}

type recordedFlag struct{ Long, Short, Value, Default, Env string }

func readFlags(t *testing.T) (all recordedFlags) {
	t.Helper()
	text, err := os.ReadFile("testdata/flags.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func newTestApp() *cli.App { return newApp(commands(), nil, io.Discard, io.Discard) }

// TestRecordedFlags checks that there is every command and flag of ai-memory 0.6.0.
func TestRecordedFlags(t *testing.T) {
	t.Parallel()
	recorded, app := readFlags(t), newTestApp()
	if len(recorded.Commands) < 35 || len(recorded.Global) < 6 {
		t.Fatalf("%d commands and %d global flags are recorded", len(recorded.Commands), len(recorded.Global))
	}
	for _, f := range recorded.Global {
		if difference := f.compare(appdoc.DescribeGlobalFlags(app)); difference != "" {
			t.Errorf("%s: %s", f.Long, difference)
		}
	}
	for name, command := range recorded.Commands {
		commands := app.Commands
		var found *cli.Command
		for word := range strings.FieldsSeq(name) {
			if found = findCommand(commands, word); found == nil {
				break
			}
			commands = found.Subcommands
		}
		if found == nil {
			t.Errorf("there is no command %s", name)
			continue
		}
		for _, f := range command.Options {
			if f.Long == "--quorum-writes" { // its default depends on the peers
				f.Default = ""
			}
			if difference := f.compare(append(appdoc.DescribeFlags(found.Flags), appdoc.DescribeGlobalFlags(app)...)); difference != "" {
				t.Errorf("%s %s: %s", name, f.Long, difference)
			}
		}
	}
}

// compare returns the first difference from the recorded flag, or "".
func (f recordedFlag) compare(flags []appdoc.FlagInfo) string {
	i := slices.IndexFunc(flags, func(info appdoc.FlagInfo) bool { return slices.Contains(info.Names, f.Long) })
	if i < 0 {
		return "missing flag"
	}
	switch got := flags[i]; {
	case f.Short != "" && !slices.Contains(got.Names, f.Short):
		return "missing short name " + f.Short
	case (f.Value == "") != (got.Value == ""):
		return "value " + got.Value + ", want " + f.Value
	case f.Default != got.Default:
		return "default " + got.Default + ", want " + f.Default
	case f.Env != "" && f.Env != got.Variable:
		return "environment variable " + got.Variable + ", want " + f.Env
	}
	return ""
}

// TestCompareFlags checks that compare finds every difference.
func TestCompareFlags(t *testing.T) {
	t.Parallel()
	flags := []appdoc.FlagInfo{{Names: []string{"--tier", "-t"}, Value: "TIER", Default: "mid", Variable: "TIER"}}
	equal := recordedFlag{"--tier", "-t", "TIER", "mid", "TIER"}
	if difference := equal.compare(flags); difference != "" {
		t.Errorf("equal flag: %s", difference)
	}
	for _, other := range []recordedFlag{
		{"--tiers", "-t", "TIER", "mid", "TIER"}, {"--tier", "-T", "TIER", "mid", "TIER"}, {"--tier", "-t", "", "mid", "TIER"},
		{"--tier", "-t", "TIER", "", "TIER"}, {"--tier", "-t", "TIER", "short", "TIER"}, {"--tier", "-t", "TIER", "mid", "AI_TIER"},
	} {
		if other.compare(flags) == "" {
			t.Errorf("no difference found for %v", other)
		}
	}
}

// eachCommand calls a function with every command and its name, split into words.
func eachCommand(do func(words []string, command *cli.Command)) {
	var walk func(under []string, commands []*cli.Command)
	walk = func(parent []string, commands []*cli.Command) {
		for _, command := range commands {
			words := append(slices.Clone(parent), command.Name)
			do(words, command)
			walk(words, command.Subcommands)
		}
	}
	walk(nil, newTestApp().Commands)
}

// runMain runs a command in this process. Tests that call it must not run in parallel, because urfave/cli has one help flag
// for all apps.
func runMain(t *testing.T, args ...string) (exit int, stdout, stderr string) {
	t.Helper()
	var out, err bytes.Buffer
	exit = Main(t.Context(), append([]string{"ai-memory"}, args...), strings.NewReader(""), &out, &err)
	return exit, out.String(), err.String()
}

// TestCommandHelp checks that all ways to print the help of a command are equal, and that it lists all flags.
func TestCommandHelp(t *testing.T) {
	eachCommand(func(words []string, command *cli.Command) {
		var help string
		for _, args := range [][]string{append(slices.Clone(words), "--help"), append(slices.Clone(words), "-h"), append([]string{"help"}, words...)} {
			exit, stdout, stderr := runMain(t, args...)
			if exit != 0 || stderr != "" || !strings.Contains(stdout, "USAGE:\n   ai-memory "+strings.Join(words, " ")) {
				t.Errorf("%v: exit %d, stdout %q, stderr %q", args, exit, stdout, stderr)
			}
			if help == "" {
				help = stdout
			}
			if stdout != help {
				t.Errorf("%v prints %q, want %q", args, stdout, help)
			}
		}
		for _, f := range slices.Concat(command.Flags, newTestApp().Flags) {
			for _, name := range f.Names() {
				if !strings.Contains(help, "-"+name) {
					t.Errorf("%v: the help does not list %s", words, name)
				}
			}
		}
		for _, sub := range command.Subcommands {
			if !strings.Contains(help, "\n   "+sub.Name+" ") {
				t.Errorf("%v: the help does not list %s", words, sub.Name)
			}
		}
	})
}

// TestArgumentCount checks that commands reject missing and extra arguments before they open the database.
func TestArgumentCount(t *testing.T) {
	recorded := readFlags(t).Commands
	eachCommand(func(words []string, command *cli.Command) {
		name := strings.Join(words, " ")
		r, ok := recorded[name]
		if !ok || len(command.Subcommands) > 0 {
			return
		}
		args := words
		for i := 0; i < len(r.Arguments); i++ {
			if exit, stdout, stderr := runMain(t, append(args, "--db", "/nowhere/m.db")...); exit != 2 || stdout != "" || !strings.HasPrefix(stderr, "error: the following required arguments were not provided:\n  ") {
				t.Errorf("%v: exit %d, stdout %q, stderr %q", args, exit, stdout, stderr)
			}
			args = append(slices.Clone(args), "bash")
		}
		args = append(slices.Clone(args), "extra")
		exit, stdout, stderr := runMain(t, append(args, "--db", "/nowhere/m.db")...)
		if exit != 2 || stdout != "" || !strings.HasPrefix(stderr, "error: ") {
			t.Errorf("%v: exit %d, stdout %q, stderr %q", args, exit, stdout, stderr)
		}
	})
}
