package compat_test

import (
	"fmt"
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// TestGoAPI checks the exported names, and the JSON names of exported fields, of packages that other modules can import.
// It ends before TestReleases begins, because both would otherwise compile each release at the same time.
func TestGoAPI(t *testing.T) {
	for _, r := range releases() {
		if r.early {
			continue
		}
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			for _, change := range incompatibleChanges(loadAPI(t, checkOut(t, r.commit)), loadAPI(t, root)) {
				t.Error(change)
			}
		})
	}
}

// exportedMark makes a qualified name an exported one, which starts with a capital letter.
const exportedMark = "Exported:"

// loadAPI returns the public names of a module as one package. apidiff compares package by package, so it would object to a type
// that moved and left an alias, and would not compare its members. Within one package it follows aliases.
func loadAPI(t *testing.T, dir string) *types.Package {
	t.Helper()
	config := &packages.Config{
		Context: t.Context(), Dir: dir, Mode: packages.NeedName,
		BuildFlags: []string{"-trimpath", "-tags", "urfave_cli_no_docs"}, Env: append(os.Environ(), "CGO_ENABLED=0"),
	}
	var libraries []string
	for _, p := range loadPackages(t, config, "./...") {
		if p.Name != "main" && !isInternal(p.PkgPath) && !strings.HasPrefix(p.PkgPath, "chaosctl/test/") {
			libraries = append(libraries, p.PkgPath)
		}
	}
	config.Mode |= packages.NeedTypes | packages.NeedImports
	api := types.NewPackage("api", "api")
	var imported []*types.Package // also indirectly, if the API has their types
	for _, p := range loadPackages(t, config, libraries...) {
		imported = append(imported, p.Types.Imports()...)
		for _, name := range p.Types.Scope().Names() {
			object := p.Types.Scope().Lookup(name)
			qualified := strings.TrimPrefix(p.PkgPath, "chaosctl/") + "." + name
			if object.Exported() {
				qualified = exportedMark + qualified
			}
			adopt(api, qualified, object)
		}
	}
	// Users can name an internal type only by a public alias. Other internal types stay outside, where only their names are compared.
	for _, name := range api.Scope().Names() {
		alias, isType := api.Scope().Lookup(name).(*types.TypeName)
		if named, ok := types.Unalias(api.Scope().Lookup(name).Type()).(*types.Named); isType && ok && alias.Exported() {
			if target := named.Origin().Obj(); target.Pkg() != nil && isInternal(target.Pkg().Path()) {
				adopt(api, target.Pkg().Path()+"."+target.Name(), target)
			}
		}
	}
	dropInternalPaths(imported)
	return api
}

// dropInternalPaths lets internal types move: no user can have written their paths.
func dropInternalPaths(all []*types.Package) {
	internal := types.NewPackage("internal", "internal")
	for _, p := range all {
		for _, name := range p.Scope().Names() {
			if o, isType := p.Scope().Lookup(name).(*types.TypeName); isType && o.Pkg() == p && isInternal(p.Path()) {
				adopt(internal, name, o)
			}
		}
	}
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

func loadPackages(t *testing.T, config *packages.Config, patterns ...string) []*packages.Package {
	t.Helper()
	loaded, err := packages.Load(config, patterns...)
	if err != nil || len(loaded) == 0 {
		t.Fatalf("load the packages in %s: found %d: %v", config.Dir, len(loaded), err)
	}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			t.Fatalf("load %s in %s: %v", p.PkgPath, config.Dir, p.Errors)
		}
	}
	return loaded
}

// adopt declares an object in another package under another name.
func adopt(p *types.Package, name string, object types.Object) {
	switch o := object.(type) {
	case *types.TypeName:
		*o = *types.NewTypeName(o.Pos(), p, name, o.Type()) // in place, because the type points back to its name
		p.Scope().Insert(o)
	case *types.Func:
		p.Scope().Insert(types.NewFunc(o.Pos(), p, name, o.Signature()))
	case *types.Var:
		p.Scope().Insert(types.NewVar(o.Pos(), p, name, o.Type()))
	case *types.Const:
		p.Scope().Insert(types.NewConst(o.Pos(), p, name, o.Type(), o.Val()))
	}
}

func incompatibleChanges(released, current *types.Package) []string {
	var messages []string
	for _, change := range apidiff.Changes(released, current).Changes {
		// server.Database embeds this type, but no page of the manual shows its methods, so they are not promised.
		isUndocumented := strings.Contains(change.Message, "chaosctl/server/internal/service.(")
		if !change.Compatible && !isUndocumented && !isHiddenPromotion(change.Message, current) {
			messages = append(messages, change.Message)
		}
	}
	messages = append(messages, changedJSONNames(released, current)...)
	for i, message := range messages {
		messages[i] = strings.ReplaceAll(message, exportedMark, "")
	}
	return messages
}

// isHiddenPromotion reports whether a message is about a field that has moved into an embedded struct, in a type that users cannot
// name. That breaks only struct literals, which need the name.
func isHiddenPromotion(message string, current *types.Package) bool {
	match := regexp.MustCompile(`^(\S+)\.(\w+): removed$`).FindStringSubmatch(message)
	if match == nil {
		return false
	}
	scope := current.Scope()
	owner := scope.Lookup(match[1])
	if owner == nil {
		return false
	}
	hasPublicName := slices.ContainsFunc(scope.Names(), func(name string) bool {
		other, isType := scope.Lookup(name).(*types.TypeName)
		return isType && other.Exported() && types.Identical(other.Type(), owner.Type())
	})
	member, _, _ := types.LookupFieldOrMethod(owner.Type(), false, current, match[2])
	_, isField := member.(*types.Var)
	return isField && !hasPublicName
}

// changedJSONNames compares field tags, which apidiff ignores. It covers fields that a short campaign leaves out of its records.
func changedJSONNames(released, current *types.Package) []string {
	var messages []string
	for _, name := range released.Scope().Names() {
		before, after := released.Scope().Lookup(name), current.Scope().Lookup(name)
		if !before.Exported() || after == nil {
			continue
		}
		kept := jsonNames(after.Type())
		for _, field := range jsonNames(before.Type()) {
			if !slices.Contains(kept, field) {
				messages = append(messages, fmt.Sprintf("%s: JSON field %q removed", name, field))
			}
		}
	}
	return messages
}

// jsonNames returns the names in the json tags of a struct and of the structs that it embeds.
func jsonNames(typ types.Type) []string {
	fields, ok := typ.Underlying().(*types.Struct)
	if !ok {
		return nil
	}
	var names []string
	for i := range fields.NumFields() {
		name, _, _ := strings.Cut(reflect.StructTag(fields.Tag(i)).Get("json"), ",")
		if name == "" && fields.Field(i).Embedded() {
			names = append(names, jsonNames(fields.Field(i).Type())...)
		} else if name != "" && name != "-" {
			names = append(names, name)
		}
	}
	return names
}

func TestGoAPIChanges(t *testing.T) {
	t.Parallel()
	const (
		record = "type T struct{ N int `json:\"n\"` }; func (T) M() {}"
		alias  = `import "chaosctl/internal/c"; type T = c.T; func F(T) {}`
		user   = `import ("chaosctl/a"; "chaosctl/internal/c"); func G() a.T { return a.T{} }; var Hook func(c.Store)`
		store  = "type Store interface{}; "
	)
	load := func(t *testing.T, a, b, c string) *types.Package {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, "go.mod"), "module chaosctl\ngo 1.26\n")
		for path, text := range map[string]string{"a": a, "b": b, "internal/c": c, "internal/group/c": c} {
			writeFile(t, filepath.Join(dir, path, "p.go"), "package "+filepath.Base(path)+"; "+text)
		}
		return loadAPI(t, dir)
	}
	for name, test := range map[string]struct{ a, b, c, want string }{
		"moved with an alias":       {alias, user, store + record, ""},
		"internal type changed":     {record + "; func F(T) {}", user, "type Store interface{ Move() }", ""},
		"internal type moved":       {record + "; func F(T) {}", strings.Replace(user, "internal/c", "internal/group/c", 1), store, ""},
		"internal type replaced":    {record + "; func F(T) {}", strings.Replace(user, "Store", "T", 1), record, "b.Hook: changed"},
		"moved without its method":  {alias, user, store + "type T struct{ N int `json:\"n\"` }", "a.T.M: removed"},
		"moved with another tag":    {alias, user, store + strings.Replace(record, `"n"`, `"m"`, 1), `a.T: JSON field "n" removed`},
		"function removed":          {record, user, store, "a.F: removed"},
		"result of a similar type":  {record + "; func F(T) {}", record + "; func G() T { return T{} }", "", "b.G: changed from"},
		"package without any names": {record + "; func F(T) {}", "", "", "b.G: removed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			released := load(t, record+"; func F(T) {}", user, store+"func Internal() {}")
			got := strings.Join(incompatibleChanges(released, load(t, test.a, test.b, test.c)), "\n")
			if !strings.Contains(got, test.want) || test.want == "" && got != "" {
				t.Errorf("changes %q, want %q", got, test.want)
			}
		})
	}
}

func TestGoAPIFieldMovesIntoEmbeddedStruct(t *testing.T) {
	t.Parallel()
	load := func(text string) *types.Package {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, "go.mod"), "module chaosctl\ngo 1.26\n")
		writeFile(t, filepath.Join(dir, "a/p.go"), "package a; var V hidden; type inner struct{ Moved int }; "+text)
		return loadAPI(t, dir)
	}
	released := load("type hidden struct{ Moved, Gone int }; type Public struct{ Moved int }")
	got := incompatibleChanges(released, load("type hidden struct{ inner }; type Public struct{ inner }"))
	slices.Sort(got)
	if want := []string{"a.Public.Moved: removed", "a.hidden.Gone: removed"}; !slices.Equal(got, want) {
		t.Errorf("changes %q, want %q", got, want)
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
