package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// entry is the section of a command or a fault.
type entry struct {
	name, text string
	options    []option
}

// option is a flag or a parameter. The entry that explains it shows its long form, and the others only its short one.
type option struct{ group, short, long, meaning string }

// id is equal for options that differ at most in their defaults.
func (o option) id() string { return strings.Split(o.long, "=")[0] + " " + o.meaning }

// entries explains each option once: under the first preferred entry that has it, or else under the first one.
func (p *page) entries(all []entry, preferred ...string) {
	find := func(name string) entry {
		return all[slices.IndexFunc(all, func(e entry) bool { return e.name == name })]
	}
	owners := map[string]string{}
	for _, e := range append(each.Map(preferred, find), all...) {
		for _, o := range e.options {
			owners[o.id()] = cmp.Or(owners[o.id()], e.name)
		}
	}
	for _, e := range all {
		p.entry(e, owners)
	}
}

func (p *page) entry(e entry, owners map[string]string) {
	p.blockf("## %s\n\n%s", e.name, e.text)
	shared := map[string][]string{} // by owner
	hasBegun := map[string]bool{}   // by group
	for _, o := range e.options {
		if owner := owners[o.id()]; owner != e.name {
			shared[owner] = append(shared[owner], o.short)
			continue
		}
		if !hasBegun[o.group] && o.group != "" {
			p.blockf("**%s**", o.group)
		}
		if !hasBegun[o.group] {
			p.WriteString("\n")
		}
		hasBegun[o.group] = true
		p.WriteString("- " + code(o.long) + ": " + o.meaning + "\n")
	}
	for _, owner := range slices.Sorted(maps.Keys(shared)) {
		p.blockf("As in %s: %s.", link(owner), codes("", shared[owner]))
	}
}
