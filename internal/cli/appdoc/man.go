package appdoc

import (
	"strings"

	"github.com/urfave/cli/v2"
)

// Section is a part of a manual page or of help that explains names.
type Section struct {
	Title string
	Items []Item
}

// Item is a name and its explanation.
type Item struct{ Name, Text string }

// ManualPage returns the manual page of a program in roff with the macros of man(7). The sections follow those about options
// and commands.
func ManualPage(app *cli.App, version string, sections ...Section) string {
	p := &roffWriter{}
	p.macro("TH", strings.ToUpper(app.Name), "1", "", app.Name+" "+version, "User Commands")
	p.macro("SH", "NAME")
	p.text(app.Name + " - " + app.Usage)
	p.macro("SH", "SYNOPSIS")
	p.macro("B", app.Name)
	p.text("[OPTIONS] COMMAND [ARGUMENTS]")
	p.macro("SH", "OPTIONS")
	p.text("Options may stand before or after the command. All words after -- are arguments.")
	p.flags(DescribeGlobalFlags(app))
	p.macro("SH", "COMMANDS")
	p.commands("", app.Commands)
	for _, section := range sections {
		p.macro("SH", section.Title)
		for _, item := range section.Items {
			p.item(item.Name, item.Text)
		}
	}
	return p.String()
}

type roffWriter struct{ strings.Builder }

func (p *roffWriter) macro(name string, args ...string) {
	p.WriteString("." + name)
	for _, arg := range args {
		p.WriteString(` "` + strings.ReplaceAll(escapeRoff(arg), `"`, `\(dq`) + `"`)
	}
	p.WriteString("\n")
}

func (p *roffWriter) text(text string) {
	text = escapeRoff(text)
	if strings.HasPrefix(text, ".") || strings.HasPrefix(text, `\(aq`) {
		text = `\&` + text
	}
	p.WriteString(text + "\n")
}

// preformatted writes a text with its line breaks and indentation.
func (p *roffWriter) preformatted(text string) {
	if text == "" {
		return
	}
	p.macro("PP")
	p.macro("nf")
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" {
			p.macro("sp")
		} else {
			p.text(line)
		}
	}
	p.macro("fi")
}

// item writes a name and the paragraph that explains it.
func (p *roffWriter) item(name, text string) {
	p.WriteString(".TP\n")
	p.macro("B", name)
	p.text(sentence(text))
}

func (p *roffWriter) commands(parent string, commands []*cli.Command) {
	for _, command := range commands {
		if command.Hidden {
			continue
		}
		p.macro("SS", strings.TrimSpace(parent+command.Name+" "+command.ArgsUsage))
		p.text(sentence(command.Usage))
		p.preformatted(command.Description)
		p.flags(DescribeFlags(command.Flags))
		p.commands(command.Name+" ", command.Subcommands)
	}
}

func (p *roffWriter) flags(flags []FlagInfo) {
	for _, f := range flags {
		text := f.Usage
		if f.Default != "" {
			text += ". Default: " + f.Default
		}
		if f.Variable != "" {
			text += ". Environment: " + f.Variable
		}
		p.item(strings.TrimSpace(strings.Join(f.Names, ", ")+" "+f.Value), text)
	}
}

// sentence capitalizes an ASCII letter at the start of a text and adds a full stop.
func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] + "." }

func escapeRoff(text string) string {
	return strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`, "\n", " ").Replace(text)
}
