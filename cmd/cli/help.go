package cli

import (
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/appdoc"
	"chaosctl/runner"
)

//go:generate go run ../../test/support/mkreference ../../docs/reference

const (
	commandWidth = 12 // of the column with the names
	flagWidth    = 25
	maxPlainList = 9 // more flags are listed in groups
)

// CommandHelp is the content of the help of one command.
type CommandHelp struct {
	Group, Name, Summary, Description string
	Flags                             []appdoc.Section
}

// Help returns the help of all commands in the order of their groups.
func Help(r runner.Registry) (all []CommandHelp) {
	app := newApp(Env{Registry: r})
	for _, s := range commandSections(app) {
		for _, item := range s.Items {
			if c := app.Command(item.Name); c != nil { // printHelp handles help, which is not in app.Commands
				all = append(all, CommandHelp{s.Title, c.Name, item.Text, description(c), flagSections(c)})
			}
		}
	}
	return all
}

// asTemplate returns a template that prints a string as it is.
func asTemplate(text string) string { return "{{" + strconv.Quote(text) + "}}" }

// printHelp prints the overview, all commands, or the whole help of one command. It replaces the command of the library, which cannot
// print more than --help does.
func printHelp(c *cli.Context, topic string) error {
	var text string
	switch command := c.App.Command(topic); {
	case topic == "" || isHelpCommand(topic) || isHelpFlag(topic):
		text = appOverview
	case topic == "all":
		text = allCommandsHelp(c.App)
	case command != nil:
		text = commandHelp(command)
	default:
		return unknownCommand(c.App, topic)
	}
	_, err := io.WriteString(c.App.Writer, text)
	return outputError(err)
}

func isHelpCommand(name string) bool { return name == "help" || name == "h" }

func allCommandsHelp(app *cli.App) string {
	return "COMMANDS\n" + appdoc.List(commandSections(app), commandWidth) +
		"\nRun \"chaosctl help COMMAND\" for the flags of a command.\n" + manualPlace
}

func commandSections(app *cli.App) []appdoc.Section {
	items := []appdoc.Item{{Name: "help", Text: "explain a command; help all lists the commands"}}
	for _, c := range app.VisibleCommands() {
		item := appdoc.Item{Name: c.Name, Text: c.Usage}
		if len(c.Aliases) > 0 {
			item.Text += " (alias: " + strings.Join(c.Aliases, ", ") + ")"
		}
		items = append(items, item)
	}
	return arrange(items, commandGroups())
}

func commandHelp(c *cli.Command) string {
	return strings.TrimSpace(c.Usage+"\n\n"+description(c)) + "\n\nFLAGS\n" + appdoc.List(flagSections(c), flagWidth)
}

// description begins with the arguments, if the command has some.
func description(c *cli.Command) string {
	if c.ArgsUsage == "" || strings.HasPrefix(c.Description, "Usage:") {
		return c.Description
	}
	return strings.TrimSpace("Usage: chaosctl " + c.Name + " [FLAGS] " + c.ArgsUsage + "\n\n" + c.Description)
}

// flagSections counts the first flag of a command as a common one, such as --engine for a worker.
func flagSections(c *cli.Command) []appdoc.Section {
	items := flagItems(c)
	if len(items) <= maxPlainList {
		return []appdoc.Section{{Items: items}}
	}
	groups := flagGroups()
	if c.Name == "crash-points" {
		return arrange(items, append(crashPointGroups(), groups...))
	}
	if common, first := &groups[0], bareName(items[0]); !slices.Contains(strings.Fields(common.names), first) {
		common.names = first + " " + common.names
	}
	return arrange(items, groups)
}

func flagItems(c *cli.Command) (items []appdoc.Item) {
	for _, f := range appdoc.DescribeFlags(c.Flags) {
		item := appdoc.Item{Name: strings.TrimSpace(strings.Join(f.Names, ", ") + " " + f.Value), Text: f.Usage}
		if f.Default != "" {
			item.Text += " (default: " + f.Default + ")"
		}
		items = append(items, item)
	}
	return append(items, appdoc.Item{Name: "--help, -h", Text: "show help"})
}
