package symbols

import (
	"debug/elf"
	"regexp"
	"slices"
	"strings"

	"github.com/ianlancetaylor/demangle"
)

var (
	// The compiler splits fragments off a function, and makes specialized copies of it.
	fragmentSuffix = regexp.MustCompile(`\.(cold|part)(\.\d+)?$`)
	copySuffix     = regexp.MustCompile(`(\.(isra|constprop|lto_priv|llvm)\.\d+)+$`)
	// libraryName matches reserved names, and those of runtimes and of libraries that are often linked statically.
	libraryName = regexp.MustCompile(`^(_|operator|(je|tc|mi|rust|lua[A-Z]?|ZSTD|LZ4|SSL|EVP|CRYPTO|OPENSSL|ossl|pthread)_|` +
		`(malloc|calloc|realloc|free)$|(std|core|alloc|hashbrown|gimli|boost|absl|fmt|google|grpc|grpc_core|tcmalloc)::|` +
		`([A-Z]|[iuf]\d+|[iu]size|str|char|bool|\[.*\]|\(.*\)) as (std|core|alloc)::)`)
	// cratePath matches the sources of dependencies, which Rust names in the messages of panics.
	cratePath = regexp.MustCompile(`(?:/registry/src/[\w.-]+|/rust/deps)/([\w-]+?)-\d+\.\d+\.\d+`)
)

// nativeFunctions reads the symbol tables, without the known addresses. A stripped program may still export its functions.
func (m image) nativeFunctions(known map[uint64]bool) (table Table) {
	static, _ := m.Symbols() // either may be missing
	dynamic, _ := m.DynamicSymbols()
	crates := m.dependencyCrates()
	for _, s := range slices.Concat(static, dynamic) {
		if elf.ST_TYPE(s.Info) != elf.STT_FUNC || s.Section == elf.SHN_UNDEF || s.Size == 0 || known[s.Value] || fragmentSuffix.MatchString(s.Name) {
			continue
		}
		name := demangled(s.Name)
		path := strings.TrimPrefix(strings.TrimLeft(name, "<&*"), "mut ")
		crate, _, _ := strings.Cut(path, "::")
		table = append(table, Function{name, s.Value, !libraryName.MatchString(path) && !crates[crate]})
	}
	return table
}

func demangled(symbol string) string {
	const maxLengthBits = 9 // a short symbol can stand for a huge name
	return demangle.Filter(copySuffix.ReplaceAllString(symbol, ""), demangle.NoParams, demangle.NoTemplateParams, demangle.MaxLength(maxLengthBits))
}

func (m image) dependencyCrates() map[string]bool {
	crates := map[string]bool{}
	if s := m.Section(".rodata"); s != nil {
		for _, match := range cratePath.FindAllSubmatch(m.data[s.Offset:s.Offset+s.Size], -1) {
			crates[strings.ReplaceAll(string(match[1]), "-", "_")] = true
		}
	}
	return crates
}
