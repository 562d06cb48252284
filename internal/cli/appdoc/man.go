package appdoc

import (
	"fmt"
	"strings"

	"github.com/cpuguy83/go-md2man/v2/md2man"
	"github.com/urfave/cli/v2"
)

// Section is a part of a manual page or of help that explains names.
type Section struct {
	Title string
	Items []Item
}

// Item is a name and its explanation.
type Item struct{ Name, Text string }

// ManualPage returns the manual page of a program in roff. The sections follow those about options and commands. It uses the
// converter of App.ToMan, whose own template omits the arguments and descriptions of commands, and the variables of flags.
func ManualPage(app *cli.App, version string, sections ...Section) string {
	page := fmt.Sprintf("# %s 1 \"\" \"%s %s\" \"User Commands\"\n\n", strings.ToUpper(app.Name), app.Name, version)
	page += "# NAME\n\n" + app.Name + " - " + app.Usage + "\n\n"
	page += "# SYNOPSIS\n\n**" + app.Name + "** " + escapeMarkdown("[OPTIONS] COMMAND [ARGUMENTS]") + "\n\n"
	page += "# OPTIONS\n\nOptions may stand before or after the command. All words after -- are arguments.\n\n"
	page += flagList(DescribeGlobalFlags(app))
	page += "# COMMANDS\n\n" + commandList("", app.Commands)
	for _, section := range sections {
		page += "# " + section.Title + "\n\n"
		for _, item := range section.Items {
			page += definition(item.Name, item.Text)
		}
	}
	return string(md2man.Render([]byte(page)))
}

func commandList(parent string, commands []*cli.Command) (list string) {
	for _, command := range commands {
		if command.Hidden {
			continue
		}
		list += "### " + escapeMarkdown(parent+command.Name+" "+command.ArgsUsage) + "\n\n" + sentence(command.Usage) + "\n\n"
		if command.Description != "" {
			list += "```\n" + command.Description + "\n```\n\n"
		}
		list += flagList(DescribeFlags(command.Flags)) + commandList(command.Name+" ", command.Subcommands)
	}
	return list
}

func flagList(flags []FlagInfo) (list string) {
	for _, f := range flags {
		text := f.Usage
		if f.Default != "" {
			text += ". Default: " + f.Default
		}
		if f.Variable != "" {
			text += ". Environment: " + f.Variable
		}
		list += definition(strings.TrimSpace(strings.Join(f.Names, ", ")+" "+f.Value), text)
	}
	return list
}

func definition(name, text string) string { return "`" + name + "`\n: " + sentence(text) + "\n\n" }

// sentence capitalizes an ASCII letter at the start of a text and adds a full stop.
func sentence(text string) string { return escapeMarkdown(strings.ToUpper(text[:1]) + text[1:] + ".") }

func escapeMarkdown(text string) string {
	return strings.NewReplacer(`\`, `\\`, "`", "\\`", "*", `\*`, "[", `\[`, "<", `\<`, "\n", " ").Replace(text)
}
