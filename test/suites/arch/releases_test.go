package arch_test

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The packages that know old formats. They have the same names wherever they are in the tree.
const (
	loader     = "storedfile"
	migrations = "oldformat"
)

func TestOnlyTheLoaderImportsTheMigrations(t *testing.T) {
	t.Parallel()
	var importers []string
	for _, p := range listPackages(t) {
		if slices.ContainsFunc(p.Imports, func(imported string) bool { return path.Base(imported) == migrations }) {
			importers = append(importers, p.Name)
		}
	}
	if !slices.Equal(importers, []string{loader}) {
		t.Errorf("%v import %s, want only %s: read stored files through it", importers, migrations, loader)
	}
}

// releaseName matches a version such as 0.4.0, and phrases such as "an earlier release". It skips IP addresses.
var releaseName = regexp.MustCompile(`(?i)[^.\w]v?0\.[1-9]\d*\.\d+([^.\w-]|\.\s)|\b(earlier|older|early|former) releases?\b|\breleases up to\b`)

var serverRelease = regexp.MustCompile(`ai-memory v?[\d.]+`)

func TestOnlyTheMigrationsNameARelease(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		isFramework := !packages{"server", "cmd/ai-memory", "test"}.has(p.path())
		if !isFramework || p.Name == migrations {
			continue
		}
		for _, file := range readSources(t, p) {
			for line := range strings.Lines(string(file.text)) {
				if releaseName.MatchString(serverRelease.ReplaceAllString(line, "")) {
					t.Errorf("%s names a release; migrate the old shape in %s: %s", file.path, migrations, strings.TrimSpace(line))
				}
			}
		}
	}
}
