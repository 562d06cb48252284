package archive

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// ecosystem has lists of words. Its manifests name the dependencies of a service that has one of its sources, or runs one of its tools.
type ecosystem struct{ extensions, tools, manifests string }

func ecosystems() []ecosystem {
	return []ecosystem{
		{
			".js .cjs .mjs .ts", "node nodejs npm npx yarn pnpm bun deno tsx",
			"package.json package-lock.json npm-shrinkwrap.json yarn.lock pnpm-lock.yaml pnpm-workspace.yaml bun.lock deno.json deno.lock tsconfig.json",
		},
		{
			".py", "python python3 uv poetry pipenv",
			"requirements*.txt constraints.txt pyproject.toml setup.py setup.cfg Pipfile Pipfile.lock poetry.lock uv.lock environment.y*ml",
		},
		{".rb .ru", "ruby bundle rails", "Gemfile Gemfile.lock"},
		{".php", "php", "composer.json composer.lock"},
		{".go", "go", "go.mod go.sum"},
		{".rs", "cargo", "Cargo.toml Cargo.lock"},
		{".java .kt", "java mvn mvnw gradle gradlew", "pom.xml build.gradle* settings.gradle*"},
		{".ex .exs", "mix elixir", "mix.exs mix.lock"},
		{".cs", "dotnet", "*.csproj"},
		{".pl", "perl", "cpanfile"},
	}
}

var lockFile = regexp.MustCompile(`[.-]lock(\.json|\.yaml)?$|^go\.sum$|^npm-shrinkwrap\.json$`)

func isLockFile(name string) bool { return lockFile.MatchString(name) }

func (s *scripts) noteCommands(words []string) {
	for _, word := range words {
		s.commands[path.Base(word)] = true
	}
}

// addManifests adds the files that tools find by their names, so that no script has to mention them.
func (s *scripts) addManifests() {
	for _, e := range ecosystems() {
		isUsed := slices.ContainsFunc(strings.Fields(e.tools), func(tool string) bool { return s.commands[tool] })
		for name := range s.seen {
			isUsed = isUsed || slices.Contains(strings.Fields(e.extensions), path.Ext(name))
		}
		if !isUsed {
			continue
		}
		for _, name := range s.neighbours() {
			for pattern := range strings.FieldsSeq(e.manifests) {
				if isManifest, _ := path.Match(pattern, path.Base(name)); isManifest {
					s.tryName(name, true, false)
				}
			}
		}
	}
}

// neighbours returns the names in the folders of the files so far, and in the folders above them.
func (s *scripts) neighbours() (names []string) {
	folders := map[string]bool{}
	for name := range s.seen {
		for dir := path.Dir(name); !folders[dir]; dir = path.Dir(dir) {
			folders[dir] = true
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(folders)) {
		entries, _ := fs.ReadDir(s.root.FS(), dir) // an unreadable folder is skipped
		for _, entry := range entries {
			names = append(names, path.Join(dir, entry.Name()))
		}
	}
	return names
}
