package arch_test

import (
	"fmt"
	"go/ast"
	"maps"
	"slices"
	"testing"
)

// Limits of one type. A limit on the length of files alone lets a type grow by spreading over more of them.
const (
	maxMethods     = 40
	maxMethodFiles = 5
)

// typeSize is the number of a type's methods, and of the files that declare them.
type typeSize struct{ methods, files int }

// measureTypes returns the sizes of the types of one package, by name.
func measureTypes(files []sourceFile) map[string]typeSize {
	sizes := map[string]typeSize{}
	for _, file := range files {
		methods := map[string]int{}
		for _, declaration := range file.tree.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv != nil {
				methods[receiverType(f)]++
			}
		}
		for name, count := range methods {
			sizes[name] = typeSize{methods: sizes[name].methods + count, files: sizes[name].files + 1}
		}
	}
	return sizes
}

// receiverType returns T for receivers such as T, *T and *T[K, V].
func receiverType(method *ast.FuncDecl) string {
	for node := range ast.Preorder(method.Recv.List[0].Type) {
		if name, ok := node.(*ast.Ident); ok {
			return name.Name
		}
	}
	return ""
}

// excesses returns a message for each limit that a type exceeds. An exception raises the limits that it names.
func excesses(size, exception typeSize) (messages []string) {
	if limit := max(maxMethods, exception.methods); size.methods > limit {
		messages = append(messages, fmt.Sprintf("has %d methods, more than %d: move a part of its state into a new type", size.methods, limit))
	}
	if limit := max(maxMethodFiles, exception.files); size.files > limit {
		messages = append(messages, fmt.Sprintf("has methods in %d files, more than %d: give a new file its own type", size.files, limit))
	}
	return messages
}

func TestTypeSizes(t *testing.T) {
	t.Parallel()
	sizes := map[string]typeSize{}
	for _, p := range listPackages(t) {
		if len(p.GoFiles) == 0 {
			continue
		}
		for name, size := range measureTypes(readSources(t, p)) {
			sizes[p.path()+"."+name] = size
		}
	}
	exceptions := largeTypes()
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		for _, message := range excesses(sizes[name], exceptions[name]) {
			t.Errorf("%s %s", name, message)
		}
	}
	for name, exception := range exceptions {
		if size := sizes[name]; size.methods < exception.methods || size.files < exception.files {
			t.Logf("%s has shrunk to %+v: lower or remove its entry in largeTypes", name, size)
		}
	}
}

func TestMeasureTypes(t *testing.T) {
	t.Parallel()
	got := measureTypes([]sourceFile{
		parseSource(t, "a.go", []byte("package p\nfunc (a) f() {}\nfunc (x *a) g() {}\nfunc h() {}\n")),
		parseSource(t, "b.go", []byte("package p\nfunc (x a) h() {}\nfunc (x *b[K, V]) f() {}\n")),
	})
	want := map[string]typeSize{"a": {methods: 3, files: 2}, "b": {methods: 1, files: 1}}
	if !maps.Equal(got, want) {
		t.Errorf("sizes %+v, want %+v", got, want)
	}
}

func TestExcesses(t *testing.T) {
	t.Parallel()
	large := typeSize{maxMethods + 1, maxMethodFiles + 1}
	for name, test := range map[string]struct {
		size, exception typeSize
		want            int
	}{
		"at the limits":            {typeSize{maxMethods, maxMethodFiles}, typeSize{}, 0},
		"beyond both":              {large, typeSize{}, 2},
		"at its exception":         {large, large, 0},
		"below its exception":      {typeSize{1, 1}, large, 0},
		"beyond its exception":     {typeSize{large.methods + 1, large.files}, large, 1},
		"exception for files only": {large, typeSize{files: large.files}, 1},
	} {
		if messages := excesses(test.size, test.exception); len(messages) != test.want {
			t.Errorf("%s: messages %q, want %d", name, messages, test.want)
		}
	}
}
