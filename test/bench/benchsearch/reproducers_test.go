package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

func TestTrackRecordHasOneRowPerReproducer(t *testing.T) {
	files, err := readBugs(filepath.Join(root, bugsFolder))
	if err != nil || len(files) == 0 {
		t.Fatalf("got %d reproducers, %v", len(files), err)
	}
	page, err := os.ReadFile(filepath.Join(root, "docs/project/track-record.md"))
	if err != nil {
		t.Fatal(err)
	}
	link := regexp.MustCompile(`\(\.\./\.\./` + bugsFolder + `/([^)]+)\.(?:yaml|json)\) \|$`)
	howFound := regexp.MustCompile(`\| (yes|after tuning|no|not recorded)\b[^|]*\|[^|]+\|$`)
	versions := map[string]string{} // by the name of the reproducer
	var linked, stored []string
	firstTable := regexp.MustCompile(`(?m)(^\|.*\n)+`).FindString(string(page))
	for _, row := range strings.Split(strings.TrimSpace(firstTable), "\n")[2:] { // after the header
		match := link.FindStringSubmatch(row)
		if match == nil {
			t.Fatalf("this row does not end with a reproducer: %s", row)
		}
		if !howFound.MatchString(row) {
			t.Errorf("this row does not say whether the bug was found unaided: %s", row)
		}
		linked = append(linked, match[1])
		versions[match[1]] = strings.Split(row, "|")[2]
	}
	for _, f := range files {
		name := bugName(f)
		stored = append(stored, name)
		version := versionToBuild(f)
		if version != "" && !slices.Contains(strings.Fields(versions[name]), version) {
			t.Errorf("%s runs %s, but its row says %q", name, version, versions[name])
		}
	}
	commands, err := readCommandBugs(filepath.Join(root, bugsFolder))
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range commands {
		stored = append(stored, b.name)
		if !slices.Contains(strings.Fields(versions[b.name]), b.Version) {
			t.Errorf("%s runs %s, but its row says %q", b.name, b.Version, versions[b.name])
		}
	}
	if slices.Sort(linked); !slices.Equal(linked, slices.Sorted(slices.Values(stored))) {
		t.Errorf("the table links %q, but %s has %q", linked, bugsFolder, stored)
	}
}

func TestReproducersRunInAnyClone(t *testing.T) {
	files, err := readBugs(filepath.Join(root, bugsFolder))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if f.Failed == 0 {
			t.Errorf("%s has never failed", bugName(f))
		}
		if program := f.System.Program.Path; program != "" {
			version := versionToBuild(f)
			_, canBuild := sources()[f.System.Name]
			if !canBuild || program != "bin/bugs/"+f.System.Name+"-"+version || !strings.HasSuffix(f.System.Version, version) {
				t.Errorf("%s: cannot build %s as %q", bugName(f), program, f.System.Version)
			}
		}
		if _, err := os.Stat(filepath.Join(root, f.System.Description.Path)); err != nil {
			t.Errorf("%s: %v", bugName(f), err)
		}
	}
}
