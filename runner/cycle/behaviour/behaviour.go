// Package behaviour collects the kinds of log lines and files that a service shows for the first time, as feedback for the search.
package behaviour

import (
	"fmt"
	"hash/fnv"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/metrics"
)

// Limits, for services that log random words, or have a file for each row.
const (
	maxReachedPerCycle = 200
	maxListedFiles     = 2000 // per node
	templateWords      = 12
)

// Known holds the behaviours of all cycles so far. Its zero value is ready.
type Known struct{ set map[string]bool }

// Collector holds the new behaviours of one cycle.
type Collector struct {
	known   *Known
	reached []string
}

// NewCollector returns a collector that skips known behaviours, and makes the others known.
func NewCollector(known *Known) *Collector {
	if known.set == nil {
		known.set = map[string]bool{}
	}
	return &Collector{known: known}
}

// All returns the new behaviours in the order of their appearance.
func (c *Collector) All() []string { return c.reached }

func (c *Collector) add(behaviour string) {
	if !c.known.set[behaviour] && len(c.reached) < maxReachedPerCycle {
		c.known.set[behaviour] = true
		c.reached = append(c.reached, behaviour)
	}
}

// AddLine records the kind of a log line.
func (c *Collector) AddLine(line string) { c.add(KindOf(line)) }

// KindOf names the template of a log line: its first words, without those that look like numbers or ids. The name has only a hash,
// because a line may hold anything.
func KindOf(line string) string {
	hash := fnv.New32a()
	words := 0
	for word := range strings.FieldsFuncSeq(line, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		if looksLikeID(word) {
			continue
		}
		hash.Write([]byte(word))
		if words == templateWords {
			break
		}
		words++
	}
	return fmt.Sprintf("%s%08x", metrics.LogBehaviour, hash.Sum32())
}

func looksLikeID(word string) bool {
	isHex := strings.Trim(word, "abcdefABCDEF") == ""
	return isHex || strings.ContainsFunc(word, unicode.IsDigit) || strings.ContainsFunc(word[1:], unicode.IsUpper)
}

// AddFileChanges records the kinds of files that differ between two results of ListFiles, unless one is incomplete.
func (c *Collector) AddFileChanges(before, now []string) {
	if max(len(now), len(before)) < maxListedFiles {
		c.addMissing("create ", now, before)
		c.addMissing("remove ", before, now)
	}
}

func (c *Collector) addMissing(operation string, files, sorted []string) {
	for _, file := range files {
		if _, found := slices.BinarySearch(sorted, file); !found {
			c.add(fmt.Sprintf("%s%s%.60s", metrics.FileBehaviour, operation, filecall.Pattern(filepath.Base(file))))
		}
	}
}

// ListFiles returns the sorted paths of the files under a folder, up to a limit.
func ListFiles(dir string) (files []string) {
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
