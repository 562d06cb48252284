package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/labs/attachlab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner"
	"chaosctl/runner/schedule"
)

const faultsIntro = "This page is generated from the code. [Schedules](schedules.md) explains how to use and combine faults.\n" +
	"Write parameters as in `partition(nodes=0+2,for=2s)`. Nodes are numbered from 0, and a role can stand for a number.\n\n" +
	"Each parameter is shown with its default, and with its values in parentheses. Where no values are given, it takes `true` or `false`, or\n" +
	"a duration from 1ms to 10m. A parameter that several faults share is explained once. These sets of values have names:"

// namedValues has the name and the text of frequent values of parameters.
var namedValues = [][]string{
	{"one node", "any, peer, primary, or a node number"},
	{"several nodes", "all, any, minority, primary, or node numbers joined by +, such as 0 or 0+2"},
	{"ports", "all, or up to 7 ports joined by +: numbers from 1 to 65535, ranges such as 7000-7002, or names of the system's ports"},
}

func faultsPage(r runner.Registry) string {
	kinds := slices.Concat(r.Faults, attachlab.Faults(&attach.Service{Kubernetes: &attach.Kubernetes{}}))
	slices.SortFunc(kinds, func(a, b fault.Kind) int { return cmp.Compare(a.Spec.Name, b.Spec.Name) })
	p := newPage("Faults and their parameters")
	p.blockf("%s", faultsIntro)
	p.table(namedValues, "name", "values")
	p.blockf("%s", strings.Join(each.Map(kinds, func(k fault.Kind) string { return link(k.Spec.Name) }), ",\n"))
	p.entries(each.Map(kinds, faultEntry), "drop_acks", "kill", "latency", "disk_error", "stop")

	p.blockf("## Requirements\n\n`chaosctl doctor` shows which faults work on your host.")
	p.table(requirementRows(kinds), "requirement", "faults")

	p.blockf("## Actions of built-in systems\n\nA schedule names an action like a fault.")
	var rows [][]string
	for _, s := range r.Systems {
		for _, k := range (runner.Registry{}).FaultsFor(s) {
			params := each.Map(k.Spec.Params, func(p fault.Param) string { return p.Name + "=" + p.Default })
			rows = append(rows, []string{s.Name, code(k.Spec.Name + "(" + strings.Join(params, ",") + ")"), escape(k.Spec.Summary)})
		}
	}
	p.table(rows, "system", "action, with its defaults", "effect")

	p.blockf("## Settings of with\n\n`with(...)` ends a schedule and replaces settings of the campaign, as in `kill with(nodes=5)`.")
	p.table(each.Map(schedule.OptionsSpec().Params, func(p fault.Param) []string {
		return []string{code(p.Name), escape(p.Range), escape(p.Help)}
	}), "setting", "values", "meaning")
	return p.String()
}

func faultEntry(k fault.Kind) entry {
	e := entry{name: k.Spec.Name, text: sentence(k.Spec.Summary), options: each.Map(k.Spec.Params, parameter)}
	for _, name := range k.Spec.Aliases {
		fixed := k.AliasParams[name]
		pairs := each.Map(slices.Sorted(maps.Keys(fixed)), func(key string) string { return key + "=" + fixed[key] })
		e.text += "\n" + code(name) + " stands for " + code(strings.TrimSuffix(k.Spec.Name+"("+strings.Join(pairs, ",")+")", "()")) + "."
	}
	return e
}

func parameter(p fault.Param) option {
	values := p.Range
	for _, named := range namedValues {
		if values == named[1] {
			values = named[0]
		}
	}
	name := strings.TrimSuffix(p.Name+"="+p.Default, "=")
	o := option{short: name, long: name, meaning: escape(p.Help)}
	if values != "true or false" && values != "a duration from 1ms to 10m" {
		o.meaning += " (" + escape(values) + ")"
	}
	return o
}

func requirementRows(kinds []fault.Kind) [][]string {
	faults := map[string][]string{} // by requirement
	for _, k := range kinds {
		needs := k.Spec.Needs
		for _, requirement := range slices.Concat(
			prefixed("host: ", k.Spec.Requirements),
			prefixed("host: at least Linux ", strings.Fields(needs.Kernel)),
			prefixed("lab: it can ", needs.Lab),
			prefixed("system: ", needs.System),
			prefixed("system, for the search and `all`: the guarantee ", strings.Fields(needs.Promise)),
		) {
			faults[requirement] = append(faults[requirement], code(k.Spec.Name))
		}
	}
	return each.Map(slices.Sorted(maps.Keys(faults)), func(r string) []string { return []string{r, strings.Join(faults[r], ", ")} })
}
