package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"sync"
)

// mistake is a flaw of a description that would hide any loss. The service itself is correct.
type mistake string

const (
	dataOutside    mistake = "data-outside"    // the journal is beside the description
	blindInvariant mistake = "blind-invariant" // it selects an operation that does not exist
	cachedList     mistake = "cached-list"     // front ends list the rows from memory
)

func mistakes() []mistake { return []mistake{dataOutside, blindInvariant, cachedList} }

// fits reports whether a campaign would claim durability without the mistake.
func (m mistake) fits(s shape) bool {
	crashesData := s.fault.role.holdsData() && (s.fault.action == kill || s.fault.action == powerCut)
	if s.jobs == eachJob { // that invariant would show a loss
		return false
	}
	switch m {
	case dataOutside: // a kill tests the data wherever it is
		return s.fault.action == powerCut && (s.kind == store || s.hasInvariants)
	default:
		return crashesData && s.hasInvariants
	}
}

// listCache remembers every row that a front end has listed.
type listCache struct {
	mu   sync.Mutex
	rows map[string]string
}

// complete adds the rows that the database no longer has.
func (c *listCache) complete(list string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	rows := map[string]string{}
	check(json.Unmarshal([]byte(list), &rows))
	maps.Copy(rows, c.rows)
	c.rows = rows
	return encode(rows)
}

func (c *listCache) add(key, value string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rows == nil {
		c.rows = map[string]string{}
	}
	c.rows[key] = value
}

// folderOutside returns a folder beside the records. A new cluster finds it empty.
func folderOutside(s settings, isRestart bool) (string, error) {
	dir := filepath.Join(s.records, fmt.Sprint("data", s.number))
	if !isRestart {
		if err := os.RemoveAll(dir); err != nil {
			return "", err
		}
	}
	return dir, os.MkdirAll(dir, 0o755)
}
