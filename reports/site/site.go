// Package site writes campaigns as a static website: an index, a page for each campaign, and pages for its notable cycles.
package site

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/check"
)

// marker is a file that tells the folder of a site from other folders, whose files Build must not replace.
const marker = ".chaosctl-site"

// Errors of the folders that the user chose.
var (
	ErrOtherFiles = errors.New("has other files: choose an empty folder, or the folder of an earlier site")
	ErrNoCampaign = errors.New("has no campaign: give the folder of a campaign, such as runs/ID, or a folder of campaigns")
)

// Result describes a site.
type Result struct {
	Index     string   `json:"index"` // path of its first page
	Campaigns int      `json:"campaigns"`
	Pages     int      `json:"pages"`
	Problems  []string `json:"problems"` // files that could not be read
}

// nextSite is the folder for a new site until it is complete, within that of the earlier one.
const nextSite = ".next"

// Build writes a site about campaigns to a folder, and replaces the site that is there if there is no error. Each source is the folder of
// a campaign, or a folder of such folders. Equal sources give equal bytes.
// The checkers are those of this program; nil means check.All(). A campaign that names another one cannot pass.
func Build(checkers []check.Checker, out string, sources []string) (Result, error) {
	dirs, err := findCampaigns(sources)
	if err != nil {
		return Result{}, err
	}
	if err := prepareFolder(out); err != nil {
		return Result{}, err
	}
	next := filepath.Join(out, nextSite)
	if err := os.RemoveAll(next); err != nil { // of an interrupted command
		return Result{}, fmt.Errorf("remove an incomplete site: %w", err)
	}
	defer os.RemoveAll(next)
	if err := os.MkdirAll(filepath.Join(next, "runs"), 0o755); err != nil {
		return Result{}, fmt.Errorf("create the folder of the site: %w", err)
	}
	w := &writer{out: next}
	index := indexPage{}
	slugs := map[string]int{}
	var credentials []string // of all campaigns, for the index
	for _, dir := range dirs {
		c, err := readCampaign(dir, checkers)
		if err != nil {
			return Result{}, err
		}
		c.Slug = uniqueSlug(c.ID, slugs)
		w.redaction, credentials = c.redaction, append(credentials, c.redaction.values...)
		if err := w.writeCampaign(c); err != nil {
			return Result{}, err
		}
		index.Campaigns = append(index.Campaigns, newIndexRow(c))
		w.problems = append(w.problems, c.problems...)
	}
	slices.SortStableFunc(index.Campaigns, func(a, b indexRow) int {
		return cmp.Or(b.Time().Compare(a.Time()), cmp.Compare(b.ID, a.ID), cmp.Compare(b.Slug, a.Slug))
	})
	slices.Sort(credentials)
	w.redaction = redaction{redactor: secret.NewPageRedactor(slices.Compact(credentials)...)}
	if err := w.writeIndex(&index); err != nil {
		return Result{}, err
	}
	if err := replaceSite(out, next); err != nil {
		return Result{}, fmt.Errorf("replace the earlier site: %w", err)
	}
	return Result{Index: filepath.Join(out, "index.html"), Campaigns: len(dirs), Pages: w.pages, Problems: append([]string{}, w.problems...)}, nil
}

// replaceSite moves the pages of the next site to those of the earlier one, which the caller removes with the folder of the next site.
func replaceSite(out, next string) error {
	err := os.Rename(filepath.Join(out, "runs"), filepath.Join(next, "earlier"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, name := range []string{"runs", "index.html"} {
		if err := os.Rename(filepath.Join(next, name), filepath.Join(out, name)); err != nil {
			return err
		}
	}
	return nil
}

// prepareFolder creates the folder of the site, or accepts that of an earlier one.
func prepareFolder(out string) error {
	entries, err := os.ReadDir(out)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("open the folder of the site: %w", err)
	}
	isSite := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == marker })
	if len(entries) > 0 && !isSite {
		return fmt.Errorf("%s %w", out, ErrOtherFiles)
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return fmt.Errorf("create the folder of the site: %w", err)
	}
	return os.WriteFile(filepath.Join(out, marker), nil, 0o644)
}

// findCampaigns returns the sources, with the folders of campaigns in place of those that contain them.
func findCampaigns(sources []string) ([]string, error) {
	var dirs []string
	for _, source := range sources {
		found, err := campaignsIn(source)
		if err != nil {
			return nil, err
		}
		dirs = each.AppendNew(dirs, found...)
	}
	return dirs, nil
}

func campaignsIn(source string) ([]string, error) {
	source = filepath.Clean(source)
	entries, err := os.ReadDir(source)
	if err != nil {
		return nil, fmt.Errorf("read the campaign: %w", err)
	}
	if slices.ContainsFunc(entries, isCampaignFile) {
		return []string{source}, nil
	}
	var dirs []string
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") { // a campaign that is being removed
			continue
		}
		inside, err := os.ReadDir(filepath.Join(source, entry.Name()))
		if errors.Is(err, fs.ErrPermission) || slices.ContainsFunc(inside, isCampaignFile) { // an unreadable folder must not hide a failure
			dirs = append(dirs, filepath.Join(source, entry.Name()))
		}
	}
	if len(dirs) == 0 {
		return nil, fmt.Errorf("%s %w", source, ErrNoCampaign)
	}
	return dirs, nil
}

// uniqueSlug turns the id of a campaign into the name of a folder.
func uniqueSlug(id string, taken map[string]int) string {
	slug := strings.Trim(strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-", r) {
			return r
		}
		return '-'
	}, id), ".-")
	const longest = 100
	slug = cmp.Or(slug[:min(len(slug), longest)], "campaign")
	taken[slug]++
	if n := taken[slug]; n > 1 {
		return uniqueSlug(fmt.Sprintf("%s-%d", slug, n), taken)
	}
	return slug
}
