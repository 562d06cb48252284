package catalog

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/goccy/go-yaml/ast"

	"chaosctl/internal/input/yamlfile"
	"chaosctl/runner"
)

// SelectWithoutWorkload is SelectWith for a user's own tests. It also accepts a Compose file, and a description that has only nodes.
func SelectWithoutWorkload(nameOrFile string, set map[string]string) (runner.Selection, error) {
	return selectSystem(nameOrFile, set, true)
}

// asDescription returns a description that names a Compose file, and any other text unchanged.
func asDescription(path, text string) string {
	root, _ := yamlfile.Parse(text, "service") // the parser of descriptions reports mistakes
	top, isMapping := root.(*ast.MappingNode)
	isComposeKey := func(entry *ast.MappingValueNode) bool {
		return slices.Contains([]string{"services", "include"}, entry.Key.GetToken().Value)
	}
	if !isMapping || !slices.ContainsFunc(top.Values, isComposeKey) {
		return text
	}
	return fmt.Sprintf("compose: %q\n", filepath.Base(path))
}
