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

func faultsPage(r runner.Registry) string {
	kinds := slices.Concat(r.Faults, attachlab.Faults(&attach.Service{Kubernetes: &attach.Kubernetes{}}))
	slices.SortFunc(kinds, func(a, b fault.Kind) int { return cmp.Compare(a.Spec.Name, b.Spec.Name) })
	p := newPage("Faults and their parameters")
	p.blockf("This page is generated from the code. [Faults](schedules.md) explains how to use and combine them.\n" +
		"Write parameters as in `partition(nodes=0+2,for=2s)`. Nodes are numbered from 0, and a role can stand for a number.\n" +
		"`chaosctl doctor` shows which faults work on your host.")
	p.blockf("%s", strings.Join(each.Map(kinds, func(k fault.Kind) string { return link(k.Spec.Name) }), ",\n"))
	for _, k := range kinds {
		p.fault(k)
	}

	p.blockf("## Actions of built-in systems\n\nA schedule names an action like a fault.")
	var rows [][]string
	for _, s := range r.Systems {
		for _, k := range (runner.Registry{}).FaultsFor(s) {
			params := each.Map(k.Spec.Params, func(p fault.Param) string { return code(p.Name + "=" + p.Default) })
			rows = append(rows, []string{s.Name, code(k.Spec.Name), strings.Join(params, ", "), escape(k.Spec.Summary)})
		}
	}
	p.table(rows, "system", "action", "defaults", "effect")

	p.blockf("## Settings of with\n\n`with(...)` ends a schedule and replaces settings of the campaign, as in `kill with(nodes=5)`.")
	p.table(each.Map(schedule.OptionsSpec().Params, func(p fault.Param) []string {
		return []string{code(p.Name), escape(p.Range), escape(p.Help)}
	}), "setting", "values", "meaning")
	return p.String()
}

func (p *page) fault(k fault.Kind) {
	s := k.Spec
	p.blockf("## %s\n\n%s", s.Name, sentence(s.Summary))
	p.table(each.Map(s.Params, func(p fault.Param) []string {
		return []string{code(p.Name), code(p.Default), escape(p.Range), escape(p.Help)}
	}), "parameter", "default", "values", "meaning")
	facts := slices.Concat(
		fact("Aliases", each.Map(s.Aliases, func(name string) string { return alias(name, k.AliasParams[name]) })),
		fact("Requirements", s.Requirements),
		fact("Oldest Linux", strings.Fields(s.Needs.Kernel)),
		fact("The lab must be able to", s.Needs.Lab),
		fact("Capabilities of the system", s.Needs.System),
		fact("The search and `all` take it only with the guarantee", strings.Fields(s.Needs.Promise)),
	)
	if len(facts) > 0 {
		p.blockf("%s", strings.Join(facts, "\n"))
	}
}

// fact returns one item of a list, or none if there are no values.
func fact[T ~string](label string, values []T) []string {
	if len(values) == 0 {
		return nil
	}
	return []string{"- " + label + ": " + strings.Join(each.Map(values, func(v T) string { return string(v) }), "; ")}
}

func alias(name string, fixed map[string]string) string {
	if len(fixed) == 0 {
		return code(name)
	}
	pairs := each.Map(slices.Sorted(maps.Keys(fixed)), func(key string) string { return key + "=" + fixed[key] })
	return code(name) + " sets " + code(strings.Join(pairs, ","))
}
