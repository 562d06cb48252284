package arch_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestLinksLeadToFilesAndHeadings(t *testing.T) {
	t.Parallel()
	for _, page := range docPages(t) {
		for _, link := range relativeLinks(t, page) {
			if _, err := os.Stat(link.path); err != nil {
				t.Errorf("%s: %v", page, err)
			} else if link.anchor != "" && !slices.Contains(anchors(t, link.path), link.anchor) {
				t.Errorf("%s: %s has no heading #%s", page, link.path, link.anchor)
			}
		}
	}
}

func TestIndexHasEveryPage(t *testing.T) {
	t.Parallel()
	for index, folders := range map[string][]string{
		"docs/README.md":        {"docs/start", "docs/guides", "docs/reference", "docs/project", ":!*.json"},
		"CONTRIBUTING.md":       {"docs/contributing", ":!docs/contributing/adr"},
		"server/docs/README.md": {"server/docs", ":!server/docs/README.md"},
	} {
		links := relativeLinks(t, "../../../"+index)
		for _, page := range trackedFiles(t, folders...) {
			if !slices.Contains(links, link{path: page}) {
				t.Errorf("%s does not link to %s", index, page)
			}
		}
	}
}

// TestSourceNamesExistingPages covers the help, the comments, and the files that init writes.
func TestSourceNamesExistingPages(t *testing.T) {
	t.Parallel()
	mention := regexp.MustCompile(`(?:^|[\s"(])((?:server/)?docs/[\w/.-]+\.md)`)
	for _, file := range trackedFiles(t, "*.go", "*.py", "*.yaml", "*.yml", "Makefile", "make", "deploy", ":!server/*_test.go") {
		for _, match := range mention.FindAllStringSubmatch(readFile(t, file), -1) {
			if _, err := os.Stat("../../../" + match[1]); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
	}
}

type link struct{ path, anchor string }

func relativeLinks(t *testing.T, page string) (links []link) {
	t.Helper()
	for _, match := range regexp.MustCompile(`\]\(([\w./-]*)(?:#([^)]+))?\)`).FindAllStringSubmatch(prose(t, page), -1) {
		path := page
		if match[1] != "" {
			path = filepath.Join(filepath.Dir(page), match[1])
		}
		links = append(links, link{path, match[2]})
	}
	return links
}

// anchors returns the names that GitHub and GitLab give to the headings of a page.
func anchors(t *testing.T, page string) (names []string) {
	t.Helper()
	punctuation := regexp.MustCompile(`[^\w -]`)
	for _, heading := range regexp.MustCompile(`(?m)^#+ (.*)`).FindAllStringSubmatch(prose(t, page), -1) {
		names = append(names, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-"))
	}
	return names
}

// prose returns a page without its blocks of code.
func prose(t *testing.T, page string) string {
	t.Helper()
	return regexp.MustCompile("(?s)\n *```.*?\n *```").ReplaceAllString(readFile(t, page), "")
}
