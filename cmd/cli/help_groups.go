package cli

import (
	"slices"
	"strings"

	"chaosctl/internal/cli/appdoc"
)

// group is a heading of the help. The categories of urfave/cli would be sorted by their titles.
type group struct {
	title string
	names string // of commands or flags in their order, separated by spaces
}

// ungrouped is the title for names that no group has. A test keeps it out of the help.
const ungrouped = "Other"

func commandGroups() []group {
	return []group{
		{"Test a service", "init check-system run show"},
		{"Study results", "minimize replay report serve compare export check verify"},
		{"Run other tests", "up inject crash-points bench plugin release-test selftest"},
		{"Prepare and clean up", "faults systems doctor plan heal"},
		{"Use several machines", "worker engine status"},
		{"About chaosctl", "help version man completions"},
	}
}

func flagGroups() []group {
	return []group{
		{"Common", "system fault for cycles cycle parallel seed ui resume " +
			"ref postgres point check allow ignore no-overlay key node claim confidence lossy cycle-time like seeds healthy-cycles mutant " +
			"from command port plugin format listen token-file schema jepsen model timeout"},
		{"System under test", "set nodes quorum quorum-timeout bin bin-next mutants reuse lab serve"},
		{"Faults and plug-ins", "schedule without include-start whole-appends crashes-only fault-file plugins"},
		{"Workload", "workload writes concurrency clients rate probe-rate"},
		{"Verdict", "guarantees isolation known gate max-recovery settle-timeout threshold fail-fast fail-on-worse stop-when seed-loss"},
		{"Output", "verbose quiet output out id keep keep-data with-data logs campaign metrics-textfile help"},
		{"Existing services", "dry-run yes"},
		{"Hosts over SSH", "hosts ssh-config ssh-key known-hosts lease host-dir"},
		{"Workers", "workers name dir engine engine-ca engine-cert engine-key engine-creds worker-timeout"},
	}
}

// crashPointGroups keep the flags for a command apart from those for a service, because crash-points tests only one of them at a time.
func crashPointGroups() []group {
	return []group{
		{"Common", "system set for seed point fail-fast"},
		{"With a COMMAND", "fault check ignore known allow no-overlay timeout"},
		{"For a service", "bin workload writes concurrency guarantees include-start whole-appends crashes-only"},
	}
}

// arrange puts each item into the first group that names it, and leaves out empty groups.
func arrange(items []appdoc.Item, groups []group) (sections []appdoc.Section) {
	rest := slices.Clone(items)
	for _, g := range groups {
		s := appdoc.Section{Title: g.title}
		for name := range strings.FieldsSeq(g.names) {
			if i := slices.IndexFunc(rest, func(item appdoc.Item) bool { return bareName(item) == name }); i >= 0 {
				s.Items = append(s.Items, rest[i])
				rest = slices.Delete(rest, i, i+1)
			}
		}
		sections = append(sections, s)
	}
	sections = append(sections, appdoc.Section{Title: ungrouped, Items: rest})
	return slices.DeleteFunc(sections, func(s appdoc.Section) bool { return len(s.Items) == 0 })
}

// bareName returns the name of a command or flag without hyphens, aliases and value.
func bareName(item appdoc.Item) string {
	name, _, _ := strings.Cut(item.Name, " ")
	return strings.Trim(name, "-,")
}
