package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/appdoc"
	"chaosctl/runner/catalog"
)

func withoutGroup(sections []appdoc.Section) []appdoc.Item {
	if last := sections[len(sections)-1]; last.Title == ungrouped {
		return last.Items
	}
	return nil
}

func TestEveryCommandAndFlagHasAGroup(t *testing.T) {
	t.Parallel()
	r := catalog.Builtin()
	r.Labs = append(r.Labs, r.Labs[0]) // an extension's lab reveals --lab
	app := newApp(Env{Registry: r})
	for _, item := range withoutGroup(commandSections(app)) {
		t.Errorf("add %s to commandGroups", item.Name)
	}
	for _, c := range app.Commands {
		for _, item := range withoutGroup(arrange(flagItems(c), flagGroups())) {
			t.Errorf("add %s of %s to flagGroups", item.Name, c.Name)
		}
	}
	if got := withoutGroup(arrange([]appdoc.Item{{Name: "--new N"}, {Name: "--quiet, -q"}}, flagGroups())); len(got) != 1 {
		t.Errorf("got %v without a group, want --new", got)
	}
}

func TestHelpIsCompleteWithin100Columns(t *testing.T) {
	t.Parallel()
	app := newApp(Env{Registry: catalog.Builtin()})
	check := func(help string, names ...string) {
		for line := range strings.SplitSeq(help, "\n") {
			if len(line) > 100 {
				t.Errorf("this line has %d columns: %s", len(line), line)
			}
		}
		for _, name := range names {
			if n := strings.Count(help, "\n   "+name+" ") + strings.Count(help, "\n   "+name+","); n != 1 {
				t.Errorf("%s is listed %d times in:\n%s", name, n, help)
			}
		}
	}
	var commands []string
	for _, c := range app.Commands {
		var flags []string
		for _, f := range c.VisibleFlags() {
			flags = append(flags, "--"+f.Names()[0])
		}
		check(commandHelp(c), flags...)
		commands = append(commands, c.Name)
	}
	check(allCommandsHelp(app), commands...)
}

func TestOverviewsFitAScreen(t *testing.T) {
	t.Parallel()
	for text, rest := range map[string]string{appOverview: `"chaosctl help all"`, runOverview: `"chaosctl help run"`} {
		lines := strings.Split(text, "\n") // the last one is for the prompt
		isWide := func(line string) bool { return len(line) > 80 }
		if len(lines) > 24 || slices.ContainsFunc(lines, isWide) || !strings.Contains(text, rest) {
			t.Errorf("this needs more than 80 columns or 24 lines, or does not name %s:\n%s", rest, text)
		}
	}
}

func TestOverviewsNameWhatExists(t *testing.T) {
	t.Parallel()
	app := newApp(Env{Registry: catalog.Builtin()})
	for _, entry := range regexp.MustCompile(`(?m)^   ([a-z-]+)  `).FindAllStringSubmatch(appOverview, -1) {
		if app.Command(entry[1]) == nil {
			t.Errorf("there is no command %s", entry[1])
		}
	}
	for _, flag := range regexp.MustCompile(`--([a-z-]+)`).FindAllStringSubmatch(appOverview+runOverview, -1) {
		if !slices.ContainsFunc(app.Command("run").Flags, func(f cli.Flag) bool { return f.Names()[0] == flag[1] }) {
			t.Errorf("run has no flag %s", flag[0])
		}
	}
}
