package main

import (
	"cmp"
	_ "embed"
	"strings"

	"github.com/goccy/go-yaml"

	"chaosctl/describe"
	"chaosctl/internal/stdlib/each"
)

//go:embed keys.yaml
var keyTexts []byte

// keySection is a table of the page, with the text above it.
type keySection struct {
	Title string      `yaml:"title"`
	Path  string      `yaml:"path"` // of the key that holds its keys; empty at the top level
	Intro string      `yaml:"intro"`
	Keys  [][3]string `yaml:"keys"` // name, default and meaning
}

func keySections() (sections []keySection) {
	if err := yaml.UnmarshalWithOptions(keyTexts, &sections, yaml.Strict()); err != nil {
		panic("keys.yaml: " + err.Error())
	}
	return sections
}

const keysIntro = `This page lists every key of a description. Its names and types are generated from the code. [Descriptions](descriptions.md) has the rules,
and ` + "`chaosctl systems --schema`" + ` prints a JSON schema for editors.`

func keysPage() string {
	p := newPage("Keys of a description")
	p.blockf("%s", keysIntro)
	p.table([][]string{
		{"request", "an HTTP request or a command, with [keys of its own](#requests), or a string such as `GET /status`"},
		{"duration", "a number with a unit, such as `500ms` or `1m30s`"},
		{"section", "the keys of a table below"},
		{"map", "entries with names that you choose; `NAME` stands for one of them"},
	}, "type", "value")

	types := keyTypes()
	for _, s := range keySections() {
		p.blockf("## %s\n\n%s", s.Title, strings.TrimSpace(s.Intro))
		p.table(each.Map(s.Keys, func(k [3]string) []string {
			name := k[0]
			byDefault := k[1]
			meaning := k[2]
			return []string{code(name), types[joinPath(s.Path, name)], byDefault, meaning}
		}), "key", "type", "default", "meaning")
	}
	p.requests()
	return p.String()
}

func (p *page) requests() {
	keys, places := describe.RequestTables()
	var rows [][]string
	for _, k := range keys {
		where := cmp.Or(codes("", k.Only), "all")
		if k.Except != nil {
			where += " but " + codes("", k.Except)
		}
		rows = append(rows, []string{code(k.Name), k.Help, cmp.Or(strings.Join(k.Forms, ", "), "all"), where})
	}
	p.blockf("## Requests\n\n[Descriptions](descriptions.md#requests) explains how to write a request. It has these keys:")
	p.table(rows, "key", "meaning", "forms", "[places](#places)")

	rows = nil
	var onNode []string
	for _, r := range places {
		timeout := ""
		if r.Timeout > 0 {
			timeout = r.Timeout.String()
		}
		if r.OnNode {
			onNode = append(onNode, string(r.Place))
		}
		rows = append(rows, []string{code(string(r.Place)), r.Finds, codes(".", r.Variables), timeout})
	}
	p.blockf("## Places\n\nEvery place also has the [variables](descriptions.md#templates) of its node. A place without a timeout of its own\n"+
		"follows the [time limits](descriptions.md#time-limits) of the description. A command runs with the clients, except in these places,\n"+
		"where it runs on the node: %s.", codes("", onNode))
	p.table(rows, "place", "result finds", "variables", "default timeout")
}
