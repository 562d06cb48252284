package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/compose-spec/compose-go/v2/interpolation"
	"github.com/compose-spec/compose-go/v2/paths"
	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v4"

	"chaosctl/internal/files/memfile"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/stdlib/each"
)

// maxMerges limits the documents and the extended services of a project. It also ends the cycles of include and extends.
const maxMerges = 200

var errTooManyMerges = fmt.Errorf("include and extends form a cycle, or they and YAML documents are used more than %d times", maxMerges)

// fileCopy is a file that was decoded and checked. compose-go gets only these, because it reads each path that include or extends
// names whole and as it is. A copy stays in memory, since it may hold secrets.
type fileCopy struct {
	*os.File

	original string
	env      types.Mapping // nil for an env file
}

func (l *loader) addCopy(original, text string, env types.Mapping) (path string, _ error) {
	memory, err := memfile.New("compose", text)
	if err != nil {
		return "", fmt.Errorf("copy %s to memory: %w", original, err)
	}
	l.copies = append(l.copies, fileCopy{memory, original, env})
	return memory.Name(), nil
}

func (l *loader) closeCopies() {
	for _, c := range l.copies {
		c.Close()
	}
}

func (l *loader) countMerges(f *file, merges int) error {
	l.merges += merges
	if l.merges > maxMerges {
		return fmt.Errorf("%s: %w", f.name, errTooManyMerges)
	}
	return nil
}

// copyProject returns the copies of the files of the main project or of an included one.
func (l *loader) copyProject(files []*file, dir string, env types.Mapping) (copies []string, _ error) {
	for _, f := range files {
		for _, v := range f.find("include") {
			err := l.redirectIncludes(v.node, dir, env)
			if errors.Is(err, errTooManyMerges) { // each turn of a cycle would add its place
				return nil, err
			}
			if err != nil {
				return nil, errorAt(f.place(v)+": include", err)
			}
		}
		for _, v := range f.values {
			l.places[v.path.String()] = f.place(v)
		}
		for _, v := range f.find("services.*") {
			l.order = append(l.order, strings.TrimPrefix(v.path.String(), "services."))
		}
		extendsInFile := len(f.find("services.*.extends")) - len(f.find("services.*.extends.file")) // read counts the others
		if err := l.countMerges(f, extendsInFile); err != nil {
			return nil, err
		}
		path, err := l.copyFile(f, dir, env)
		if err != nil {
			return nil, err
		}
		copies = append(copies, path)
	}
	return copies, nil
}

func (l *loader) copyFile(f *file, dir string, env types.Mapping) (string, error) {
	for _, v := range f.find("*.*.extends.file") {
		if !strings.Contains(v.node.Value, baseSeparator) { // an anchor is found once for each use
			v.node.Value = escapeVariables(dir) + baseSeparator + v.node.Value
		}
	}
	for _, v := range f.find("services.*.environment.[]", "configs.*.environment", "secrets.*.environment") {
		if !strings.ContainsAny(v.node.Value, "=$") { // compose-go looks up a bare name by itself
			l.used[v.node.Value] = true
		}
	}
	var text strings.Builder
	for _, document := range f.documents {
		normalize(document)
		encoded, err := yaml.Marshal(document)
		if err != nil {
			return "", errorAt(f.name, err)
		}
		fmt.Fprintf(&text, "---\n%s", encoded)
	}
	return l.addCopy(f.name, text.String(), env)
}

// normalize chooses the styles that YAML writes back without a change. A date becomes a string, so that it keeps its spelling.
func normalize(node *yaml.Node) {
	node.HeadComment, node.LineComment, node.FootComment = "", "", ""
	node.Style &^= yaml.FlowStyle
	if node.Kind == yaml.ScalarNode && isAmong(node.ShortTag(), "!!str !!timestamp") {
		node.Tag = "!!str"
		node.Style = yaml.DoubleQuotedStyle
	}
	for _, child := range node.Content {
		normalize(child)
	}
}

// redirectIncludes makes the value of include name copies.
func (l *loader) redirectIncludes(node *yaml.Node, dir string, env types.Mapping) error {
	var list []any
	if node.Decode(&list) != nil {
		return errors.New("it must be a list")
	}
	model, err := interpolation.Interpolate(mapping{"include": list}, interpolation.Options{LookupValue: env.Resolve, Substitute: l.substitute})
	if err != nil {
		return err
	}
	list, _ = model["include"].([]any)
	entries := make([]types.IncludeConfig, len(list))
	for i, element := range list {
		if path, isShort := element.(string); isShort {
			element = mapping{"path": path}
		}
		if err := decodeValue(element, &entries[i]); err != nil {
			return err
		}
		if err := l.redirectInclude(&entries[i], dir, env); err != nil {
			return err
		}
	}
	return node.Encode(entries)
}

func (l *loader) redirectInclude(entry *types.IncludeConfig, dir string, env types.Mapping) error {
	if len(entry.Path) == 0 {
		return errors.New("each element needs a path")
	}
	files, err := l.readAll(dir, entry.Path)
	if err != nil {
		return err
	}
	ownDir := resolvePath(dir, cmp.Or(entry.ProjectDirectory, filepath.Dir(entry.Path[0])))
	envFiles := each.Map(entry.EnvFile, func(name string) string { return resolvePath(dir, name) })
	if len(envFiles) == 0 {
		envFiles = defaultEnvFiles(ownDir)
	}
	if env, err = l.withDefaults(env, envFiles); err != nil {
		return err
	}
	entry.ProjectDirectory = escapeVariables(ownDir)
	entry.EnvFile = make([]string, len(envFiles))
	for i, path := range envFiles {
		text, err := textfile.Read(path, maxFileSize)
		if err == nil {
			entry.EnvFile[i], err = l.addCopy(path, text, nil)
		}
		if err != nil {
			return err
		}
	}
	entry.Path, err = l.copyProject(files, ownDir, env)
	return err
}

// baseSeparator follows the folder that copyFile puts before extends.file, because compose-go tells a baseLoader no folder.
const baseSeparator = "\x00"

// baseLoader gives compose-go the copy of a file that extends names.
type baseLoader struct{ loader *loader }

func (baseLoader) Accept(reference string) bool { return strings.Contains(reference, baseSeparator) }

func (baseLoader) Dir(reference string) string {
	dir, name, _ := strings.Cut(reference, baseSeparator)
	return filepath.Dir(resolvePath(dir, name))
}

func (b baseLoader) Load(_ context.Context, reference string) (string, error) {
	dir, name, _ := strings.Cut(reference, baseSeparator)
	f, err := b.loader.read(dir, name)
	if err != nil {
		return "", err
	}
	return b.loader.copyFile(f, b.Dir(reference), b.loader.env)
}

func resolvePath(dir, path string) string { return inFolder(dir, paths.ExpandUser(path)) }

func escapeVariables(text string) string { return strings.ReplaceAll(text, "$", "$$") }
