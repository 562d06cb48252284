package main

import (
	_ "embed"
	"strings"

	"github.com/goccy/go-yaml"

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
		{"request", "an HTTP request or a command, with [keys of its own](requests.md), or a string such as `GET /status`"},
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
	return p.String()
}
