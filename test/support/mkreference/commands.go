package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster/system/guarantee"
	"chaosctl/cmd/cli"
	"chaosctl/internal/cli/appdoc"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner"
)

// mainCommand explains the flags that it shares with other commands.
const mainCommand = "run"

func commandsPage(r runner.Registry) string {
	p, commands := newPage("Commands and flags"), cli.Help(r)
	p.blockf("This page is generated from the code. `chaosctl help COMMAND` prints the same in a terminal.")
	var groups [][]string
	for i, c := range commands {
		if i == 0 || commands[i-1].Group != c.Group {
			groups = append(groups, []string{c.Group, link(c.Name)})
		} else {
			groups[len(groups)-1][1] += ", " + link(c.Name)
		}
	}
	p.table(groups, "group", "commands")
	owners := flagOwners(commands)
	for _, c := range commands {
		p.command(c, owners)
	}
	p.guarantees()
	return p.String()
}

// flagOwners returns the one command that explains each flag.
func flagOwners(commands []cli.CommandHelp) map[appdoc.Item]string {
	owners := map[appdoc.Item]string{}
	for _, c := range commands {
		for _, s := range c.Flags {
			for _, flag := range s.Items {
				if owners[flag] == "" || c.Name == mainCommand {
					owners[flag] = c.Name
				}
			}
		}
	}
	return owners
}

func (p *page) command(c cli.CommandHelp, owners map[appdoc.Item]string) {
	p.blockf("## %s\n\n%s", c.Name, sentence(c.Summary))
	if c.Description != "" {
		p.blockf("```text\n%s\n```", c.Description)
	}
	shared := map[string][]string{} // by owner
	for _, s := range c.Flags {
		var rows [][]string
		for _, flag := range s.Items {
			switch name := strings.TrimSuffix(strings.Fields(flag.Name)[0], ","); {
			case name == "--help":
			case owners[flag] == c.Name:
				rows = append(rows, []string{code(flag.Name), escape(flag.Text)})
			default:
				shared[owners[flag]] = append(shared[owners[flag]], code(name))
			}
		}
		p.table(rows, cmp.Or(s.Title, "flag"), "meaning")
	}
	for _, owner := range slices.Sorted(maps.Keys(shared)) {
		p.blockf("As in %s: %s.", link(owner), strings.Join(shared[owner], ", "))
	}
}

func (p *page) guarantees() {
	p.blockf("## Guarantees")
	p.blockf("`--guarantees` and the key `guarantees` of a [description](descriptions.md) take the same words, with hyphens or underscores.\n" +
		"In the flag, a list of words replaces the guarantees of the system. `WORD=true` or `WORD=false` changes only that one.")
	rows := each.Map(guarantee.Words(), func(word string) []string { return []string{code(word), guarantee.Meaning(word)} })
	p.table(rows, "word", "meaning")
	p.blockf("The keys `%s` take the values of a description, as in `consistency=linearizable`.", strings.Join(guarantee.Choices(), "`, `"))
}
