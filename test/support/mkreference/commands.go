package main

import (
	"regexp"
	"strings"

	"chaosctl/cmd/cli"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner"
)

const commandsIntro = "This page is generated from the code. `chaosctl help COMMAND` prints the same in a terminal, with examples.\n" +
	"A flag that several commands share is explained once. A command lists only those exit statuses that differ from these:"

// The parts of a command's help that the page leaves out, or states once.
var (
	examples       = regexp.MustCompile(`(?s)EXAMPLES\n.*?(\n\n|$)`)
	exitStatuses   = regexp.MustCompile(`(?s)EXIT STATUS\n(.*?)(\n\n|$)`)
	columnGap      = regexp.MustCompile(`\s{2,}`)
	commonStatuses = []string{"2 usage error", "4 refused, nothing was started", "5 a fault may still be active", "130, 143 interrupted"}
)

func commandsPage(r runner.Registry) string {
	p := newPage("Commands and flags")
	commands := cli.Help(r)
	p.blockf("%s\n%s.", commandsIntro, strings.Join(commonStatuses, "; "))
	var groups [][]string
	for i, c := range commands {
		if i == 0 || commands[i-1].Group != c.Group {
			groups = append(groups, []string{c.Group, link(c.Name)})
		} else {
			groups[len(groups)-1][1] += ", " + link(c.Name)
		}
	}
	p.table(groups, "group", "commands")
	p.entries(each.Map(commands, commandEntry), "run")
	return p.String()
}

func commandEntry(c cli.CommandHelp) entry {
	e := entry{name: c.Name, text: sentence(c.Summary)}
	if help := strings.TrimSpace(exitStatuses.ReplaceAllString(examples.ReplaceAllString(c.Description, ""), "")); help != "" {
		e.text += "\n\n```text\n" + help + "\n```"
	}
	if match := exitStatuses.FindStringSubmatch(c.Description); match != nil {
		own := each.Without(columnGap.Split(strings.TrimSpace(match[1]), -1), commonStatuses)
		e.text += "\n\nExit status: " + strings.Join(own, "; ") + "."
	}
	for _, s := range c.Flags {
		if c.Name != "run" && c.Name != "crash-points" { // the others explain too few flags for groups
			s.Title = ""
		}
		for _, flag := range s.Items {
			if name := strings.TrimSuffix(strings.Fields(flag.Name)[0], ","); name != "--help" {
				e.options = append(e.options, option{group: s.Title, short: name, long: flag.Name, meaning: escape(flag.Text)})
			}
		}
	}
	return e
}
