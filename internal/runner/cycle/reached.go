package cycle

import (
	"fmt"
	"hash/fnv"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"chaosctl/metrics"
)

// Limits, for services that log random words, or have a file for each row.
const (
	maxReachedPerCycle = 200
	maxListedFiles     = 2000 // per node
	templateWords      = 12
)

// reach records a behaviour of the service, unless an earlier cycle of this runner has shown it.
func (c *cycle) reach(behaviour string) {
	if c.known == nil {
		c.known = map[string]bool{}
	}
	if !c.known[behaviour] && len(c.reached) < maxReachedPerCycle {
		c.known[behaviour], c.reached = true, append(c.reached, behaviour)
	}
}

// reachLine records the template of a log line: its first words, without those that look like numbers or ids. Only a hash is stored,
// because a line may hold anything.
func (c *cycle) reachLine(line string) {
	hash, words := fnv.New32a(), 0
	for word := range strings.FieldsFuncSeq(line, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		if strings.Trim(word, "abcdefABCDEF") == "" || strings.ContainsFunc(word, unicode.IsDigit) || strings.ContainsFunc(word[1:], unicode.IsUpper) {
			continue
		}
		if hash.Write([]byte(word)); words == templateWords {
			break
		}
		words++
	}
	c.reach(fmt.Sprintf("%s%08x", metrics.LogBehaviour, hash.Sum32()))
}

var variablePart = regexp.MustCompile(`[A-Za-z]*[0-9][A-Za-z0-9]*`)

// reachFiles records the kinds of files that the nodes have created or removed since the last call, as by a rotation or a snapshot.
func (c *cycle) reachFiles() {
	if !c.Generated || c.attached != nil {
		return
	}
	d := c.deployment
	for node, config := range c.configs() {
		now := listFiles(config.Dir)
		if before, isKnown := d.files[node]; isKnown && max(len(now), len(before)) < maxListedFiles {
			c.reachMissing("create ", now, before)
			c.reachMissing("remove ", before, now)
		}
		d.files[node] = now
	}
}

func (c *cycle) reachMissing(operation string, files, sorted []string) {
	for _, file := range files {
		if _, found := slices.BinarySearch(sorted, file); !found {
			c.reach(fmt.Sprintf("%s%s%.60s", metrics.FileBehaviour, operation, variablePart.ReplaceAllString(filepath.Base(file), "*")))
		}
	}
}

func listFiles(dir string) (files []string) {
	_ = filepath.WalkDir(dir+"/", func(path string, entry fs.DirEntry, err error) error { // the node may remove them meanwhile
		if len(files) == maxListedFiles {
			return fs.SkipAll
		}
		if err == nil && entry.Type().IsRegular() {
			files = append(files, path)
		}
		return nil
	})
	slices.Sort(files)
	return files
}
