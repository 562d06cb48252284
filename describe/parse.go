package describe

import (
	"errors"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"chaosctl/internal/input/yamlfile"
)

// MaxFileSize is the size in bytes of the largest description or fault file.
const MaxFileSize = yamlfile.MaxSize

// maxExpanded is the size in bytes of a file in which aliases are replaced.
const maxExpanded = 4 << 20

// Parse reads a definition. The folder is that of the file. The error joins all mistakes.
func Parse(text, folder string) (*Definition, error) { return ParseWith(text, folder, Inputs{}) }

// ParseWith is Parse with the inputs of a Compose file.
func ParseWith(text, folder string, in Inputs) (*Definition, error) {
	d := &Definition{text: text, folder: folder, tlsFolder: folder, namesFolder: strings.Contains(text, ".Folder"), needsNoWorkload: in.NeedsNoWorkload}
	d.allowed = in.Allowed
	m, err := decodeFile(text, d, "the file describes no service: chaosctl init writes an example")
	if m == nil {
		return nil, err
	}
	if d.source = m.source; err == nil && loadCompose(d, m, in) { // otherwise a mistyped key would also be missing
		addTestCommand(d, in.Set)
		readEnvFiles(d, m, in.IsStored)
		complete(d, m)
	}
	err = d.redact(m.err())
	return d, err
}

// decodeFile fills a struct from the text of a file. It returns no mistakes if the text is no YAML.
func decodeFile(text string, target any, ifEmpty string) (*mistakes, error) {
	root, err := yamlfile.Parse(text, "service")
	if err != nil {
		return nil, err
	}
	if root == nil {
		return nil, errors.New("line 1, column 1: " + ifEmpty)
	}
	m := &mistakes{source: source{positions: map[string]position{"": {1, 1}}, blocks: map[string]int{}}}
	decoder := &decoder{mistakes: m, anchors: map[string]ast.Node{}, aliases: map[*ast.AliasNode]ast.Node{}}
	ast.Walk(decoder, root)
	if len(m.all) == 0 {
		decoder.decode("", root, reflect.ValueOf(target).Elem())
	}
	err = m.err()
	return m, err
}

// keysOf returns the keys of a section.
func keysOf(section reflect.Type) (keys []string) {
	for _, field := range reflect.VisibleFields(section) {
		if key := field.Tag.Get("yaml"); key != "" {
			keys = append(keys, key)
		}
	}
	return keys
}
