package describe_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"chaosctl/describe"
)

// TestDocsHaveValidDescriptions parses every YAML block of the manual.
func TestDocsHaveValidDescriptions(t *testing.T) {
	t.Parallel()
	project, blocks := os.DirFS(".."), 0
	for _, root := range []string{"README.md", "docs", "examples"} {
		err := fs.WalkDir(project, root, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".md" {
				return err
			}
			page, err := fs.ReadFile(project, path)
			for line, block := range yamlBlocks(string(page)) {
				blocks++
				if err := checkBlock(block, t.TempDir()); err != nil {
					t.Errorf("%s:%d: %v", path, line, err)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if blocks < 15 {
		t.Errorf("found only %d blocks", blocks)
	}
}

func TestDocsWithABadBlockFail(t *testing.T) {
	t.Parallel()
	for block, want := range map[string]string{
		"guarantee: {copies: 2}":                         "did you mean guarantees?",
		"guarantees: {copis: 2}":                         "did you mean copies?",
		"node: {command: 'kv {{.Prot}}'}":                "Prot",
		"node: {command: kv}\nwrite: {request: PUT /}":   "read and read_all are missing",
		"faults: {f: {inject: touch x, evidence: ls x}}": "heal",
		"compose: c.yaml\nroles: {web: {servs: true}}":   "did you mean serves?",
		"services: {web: {}}\nwrite: {request: PUT /}":   `unknown key "services"`,
		"servces: {web: {}}":                             `unknown key "servces"`,
		"services: {web: {}":                             "line 1",
		"- run: make\n- request: GET /":                  "line 1",
	} {
		page := "1. Write:\n   ```yaml\n   " + strings.ReplaceAll(block, "\n", "\n   ") + "\n   ```\n"
		found := yamlBlocks(page)[2]
		if err := checkBlock(found, t.TempDir()); found != block+"\n" || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: found %q with the error %v, want %q", block, found, err, want)
		}
	}
}

// yamlBlocks returns the blocks of a page without their indentation, by the line of their fence.
func yamlBlocks(page string) map[int]string {
	blocks := map[int]string{}
	for _, m := range regexp.MustCompile("(?ims)^( *)```+ *ya?ml\\b[^\n]*(\n.*?\n) *```").FindAllStringSubmatchIndex(page, -1) {
		indent, body := page[m[2]:m[3]], page[m[4]:m[5]]
		blocks[1+strings.Count(page[:m[0]], "\n")] = strings.ReplaceAll(body, "\n"+indent, "\n")[1:]
	}
	return blocks
}

// checkBlock treats a block as a description or a part of one, unless it is certainly something else.
func checkBlock(block, folder string) error {
	var value any
	if err := yaml.Unmarshal([]byte(block), &value); err == nil && isOtherFormat(value) {
		return nil
	}
	keys, _ := value.(map[string]any)
	if len(keys) == 1 && hasAnyKey(keys, "faults") {
		_, err := describe.ParseFaults(block, folder, nil, func(int) int { return 8080 }, nil)
		return err
	}
	if err := errors.Join(writeComposeFiles(keys, folder), writeEnvFiles(keys, folder)); err != nil {
		return err
	}
	isForUp := hasAnyKey(keys, "up") || len(keys) == 2 && hasAnyKey(keys, "name") && hasAnyKey(keys, "roles")
	if isForUp {
		_, err := describe.ParseWith(block, folder, describe.Inputs{NeedsNoWorkload: true})
		return err
	}
	_, err := describe.Parse(block+missingBase(keys), folder)
	return err
}

func hasAnyKey(keys map[string]any, names string) bool {
	return slices.ContainsFunc(strings.Fields(names), func(name string) bool { return keys[name] != nil })
}

// isOtherFormat reports whether a value has a key that marks another format, and only keys of that format.
func isOtherFormat(value any) bool {
	if list, ok := value.([]any); ok {
		return !slices.ContainsFunc(list, func(item any) bool { return !isOtherFormat(item) })
	}
	keys, _ := value.(map[string]any)
	for marks, others := range map[string]string{
		"jobs steps":                "name on env permissions runs-on", // a workflow of GitHub Actions
		"run uses":                  "name id if env with",             // one of its steps
		"services":                  "name volumes networks secrets configs",
		"signature":                 "faults note", // an entry in a file of known failures
		"scrape_configs rule_files": "global alerting",
		"apiVersion":                "kind metadata spec rules",
	} {
		rest := maps.Clone(keys)
		for key := range strings.FieldsSeq(marks + " " + others) {
			delete(rest, key)
		}
		if hasAnyKey(keys, marks) && len(rest) == 0 {
			return true
		}
	}
	return false
}

// missingBase returns the keys that complete a part of a description. A block with nodes and a workload is whole.
func missingBase(keys map[string]any) (base string) {
	hasNodes := hasAnyKey(keys, "node roles compose attach")
	if keys == nil || hasNodes && hasAnyKey(keys, "write client operations queue") {
		return ""
	}
	if !hasNodes {
		base = "node: {command: kv}\n"
	}
	for key, operation := range map[string]string{
		"write":    `{request: "PUT /{{.Key}}", body: "{{.Value}}"}`,
		"read":     `{request: "GET /{{.Key}}"}`,
		"read_all": `{request: "GET /?prefix={{.Prefix}}"}`,
		"delete":   `{request: "DELETE /{{.Key}}"}`,
	} {
		if !hasAnyKey(keys, key+" client queue") {
			base += key + ": " + operation + "\n"
		}
	}
	return base
}

// writeComposeFiles writes the Compose files that a block names, with a service for each of its roles.
func writeComposeFiles(keys map[string]any, folder string) error {
	files := keys["compose"]
	roles, _ := keys["roles"].(map[string]any)
	services := slices.Collect(maps.Keys(roles))
	if len(services) == 0 {
		services = []string{"web"}
	}
	if section, ok := files.(map[string]any); ok {
		files, services = section["files"], append(services, stringsOf(section["skip"])...)
	}
	text := "services:\n"
	for _, name := range services {
		text += "  " + name + ": {image: example, ports: ['8080'], volumes: [/data]}\n"
	}
	for _, name := range stringsOf(files) {
		if err := os.WriteFile(filepath.Join(folder, filepath.Base(name)), []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func writeEnvFiles(keys map[string]any, folder string) (err error) {
	roles, _ := keys["roles"].(map[string]any)
	for _, role := range roles {
		settings, _ := role.(map[string]any)
		for _, name := range stringsOf(settings["env_file"]) {
			err = errors.Join(err, os.WriteFile(filepath.Join(folder, filepath.Base(name)), nil, 0o600))
		}
	}
	return err
}

// stringsOf returns a string, or those of a list.
func stringsOf(value any) (all []string) {
	switch v := value.(type) {
	case string:
		return []string{v}
	case []any:
		for _, item := range v {
			all = append(all, stringsOf(item)...)
		}
	}
	return all
}
