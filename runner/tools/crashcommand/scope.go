package crashcommand

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/hook/confine"
)

// role says how a sweep treats a file.
type role int

const (
	untracked role = iota // it has no points, and takes no space
	scratch               // its writes can fill the disk
	judged                // each of its calls has points
)

// scope gives the user's paths their roles and their names.
type scope struct {
	project, home string   // the home may be empty
	temp          string   // that the command gets
	otherTemps    []string // such as /tmp
	allowed       []string
	ignored       []string // absolute patterns
}

var cacheName = regexp.MustCompile(`(?i)(^|[._-])caches?($|-)`)

// isCache recognizes the downloads, logs and counters of tools by a path outside the project.
func isCache(relative string) bool {
	folders := []string{
		".npm", ".cargo/registry", ".cargo/git", "go/pkg", "go/telemetry", ".m2/repository", ".gradle/daemon", "pnpm/store", "__pycache__",
	}
	isIn := func(folder string) bool { return strings.Contains("/"+relative+"/", "/"+folder+"/") }
	return slices.ContainsFunc(folders, isIn) || slices.ContainsFunc(strings.Split(relative, "/"), cacheName.MatchString)
}

func (s scope) roleOf(path string) role {
	switch {
	case s.isTemporary(path), s.isIgnored(path):
		return scratch
	case s.isHiddenInHome(path) && isCache(strings.TrimPrefix(path, s.home)):
		return untracked
	case confine.Contains(s.project, path):
		return judged
	case s.isAllowed(path), isCache(s.ownPart(path)):
		return untracked
	}
	return judged
}

// isHiddenInHome finds the dot folders of a home that is the project, or lies in it.
func (s scope) isHiddenInHome(path string) bool {
	return s.home != "" && confine.Contains(s.project, s.home) && strings.HasPrefix(path, s.home+"/.")
}

func (s scope) isAllowed(path string) bool {
	return !confine.Contains(s.project, path) && slices.ContainsFunc(s.allowed, func(dir string) bool { return confine.Contains(dir, path) })
}

func (s scope) isIgnored(path string) bool {
	for ; len(s.ignored) > 0 && path != filepath.Dir(path); path = filepath.Dir(path) {
		for _, pattern := range s.ignored {
			if matches, _ := filepath.Match(pattern, path); matches { // the flag has checked the pattern
				return true
			}
		}
	}
	return false
}

// isTemporary is false for the surroundings of a project or a home that lies in a temporary folder, such as /tmp/job for /tmp/job/app.
func (s scope) isTemporary(path string) bool {
	return slices.ContainsFunc(append([]string{s.temp}, s.otherTemps...), func(dir string) bool {
		if !confine.Contains(dir, path) || dir == s.project || dir == s.home {
			return false
		}
		first, _, _ := strings.Cut(strings.TrimPrefix(path, dir+"/"), "/")
		top := filepath.Join(dir, first)
		return !confine.Contains(top, s.project) && !confine.Contains(top, s.home)
	})
}

// ownPart removes the folders that a path shares with the project or the home.
func (s scope) ownPart(path string) string {
	shared := path
	for shared != "/" && !confine.Contains(shared, s.project) && !confine.Contains(shared, s.home) {
		shared = filepath.Dir(shared)
	}
	return strings.TrimPrefix(path, shared)
}

// Names of folders in a result.
const (
	homeName = "~"
	tempName = "$TMPDIR"
)

// nameOf returns a name that is the same on other hosts, such as src/app.py or ~/.gitconfig.
func (s scope) nameOf(path string) string {
	switch {
	case confine.Contains(s.temp, path) && s.isTemporary(path):
		return tempName + strings.TrimPrefix(path, s.temp)
	case confine.Contains(s.project, path):
		name, _ := filepath.Rel(s.project, path) // both are absolute
		if confine.Contains(homeName, name) || confine.Contains(tempName, name) {
			return "./" + name
		}
		return name
	case s.home != "" && confine.Contains(s.home, path):
		return homeName + strings.TrimPrefix(path, s.home)
	}
	return path
}

// pathOf reverses nameOf.
func (s scope) pathOf(name string) string {
	switch {
	case confine.Contains(tempName, name):
		return s.temp + strings.TrimPrefix(name, tempName)
	case confine.Contains(homeName, name):
		return s.home + strings.TrimPrefix(name, homeName)
	case filepath.IsAbs(name):
		return name
	}
	return filepath.Join(s.project, name)
}

// patternsOf makes a pattern of --ignore absolute. The names of the folders above it are no pattern. It also stands for the file with just
// that name, such as app/[id].tsx, and for the target of such a link.
func (s scope) patternsOf(pattern string) []string {
	escape := strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace
	escaped := scope{project: escape(s.project), home: escape(s.home), temp: escape(s.temp)}
	literal := escape(Resolve(s.pathOf(pattern)))
	if filepath.IsAbs(pattern) {
		pattern = filepath.Join(Resolve(filepath.Dir(pattern)), filepath.Base(pattern))
	}
	return []string{filepath.Clean(escaped.pathOf(pattern)), literal}
}
