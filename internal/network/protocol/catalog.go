package protocol

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

const (
	// maxEntries must leave room for the load after the migrations, which add several names for each table.
	maxEntries       = 4096
	maxValuePrefixes = 256
	otherNames       = "*" // counts the names that a full catalog lacks

	// More different words than these after the same text are values.
	maxWordsAfterPlural = 2  // GET /plans/gold
	maxWordsAtRoot      = 24 // GET /plans, GET /api/v1/plans
	maxWordsElsewhere   = 8
)

// Entry counts the requests with one name. It is a handshake, a read or one-way if all of them were.
type Entry struct {
	Name        string // a pattern for Matches
	Protocol    string
	Count       int
	IsHandshake bool
	IsRead      bool
	IsOneWay    bool
	Errors      ErrorSet // that any of them could get, and that a caller can overcome
}

// Catalog counts the names of one link, within a limit. The zero value is ready. It is not safe for concurrent use.
//
// A decoder sees one request, and cannot know that "gold" in "GET /plans/gold/price" is a value. The catalog sees many different words
// after "GET /plans/". From then on it masks the segment after that prefix, also in the names that it already has.
type Catalog struct {
	entries       map[string]*Entry
	valuePrefixes map[string]bool
	obstacles     map[Obstacle]int
}

// Add counts a request.
func (c *Catalog) Add(r Request) {
	if c.entries == nil {
		c.entries = map[string]*Entry{}
		c.valuePrefixes = map[string]bool{}
		c.obstacles = map[Obstacle]int{}
	}
	name := c.Name(r.Name)
	if r.obstacle != 0 {
		c.obstacles[r.obstacle]++
	}
	if name == otherNames {
		c.obstacles[tooManyNames]++
	}
	isNew := c.entries[name] == nil
	c.count(Entry{
		Name: name, Protocol: r.Protocol, Count: 1, IsHandshake: r.IsHandshake, IsRead: r.IsRead, IsOneWay: r.IsOneWay,
		Errors: r.possibleErrors() &^ permanent, // a correct caller gives up, which would break the invariants of a search
	})
	if isNew && mayEndWithValue(r) && len(c.valuePrefixes) < maxValuePrefixes {
		c.mergeSiblings(name)
	}
}

// Entries returns the entries, sorted by name.
func (c *Catalog) Entries() []Entry {
	var entries []Entry
	for _, name := range slices.Sorted(maps.Keys(c.entries)) {
		entries = append(entries, *c.entries[name])
	}
	return entries
}

// Traffic counts the requests of a link during some time.
type Traffic struct {
	Entries   []Entry // sorted by name
	Obstacles map[Obstacle]int
}

// Since returns the traffic after an earlier total. With the zero value, it returns the total.
func (c *Catalog) Since(total Traffic) Traffic {
	earlier := map[string]int{}
	for _, e := range total.Entries {
		earlier[c.Name(e.Name)] += e.Count // names may have merged meanwhile
	}
	added := Traffic{Obstacles: map[Obstacle]int{}}
	for _, e := range c.Entries() {
		e.Count -= earlier[e.Name]
		if e.Count > 0 {
			added.Entries = append(added.Entries, e)
		}
	}
	for obstacle, count := range c.obstacles {
		if count > total.Obstacles[obstacle] {
			added.Obstacles[obstacle] = count - total.Obstacles[obstacle]
		}
	}
	return added
}

// Name returns the form of a name that may be stored. As a pattern, it matches the name.
func (c *Catalog) Name(name string) string {
	if c.entries[name] != nil {
		return name
	}
	name = c.maskValues(name)
	if c.entries[name] == nil && len(c.entries) >= maxEntries {
		return otherNames
	}
	return name
}

func (c *Catalog) count(more Entry) {
	entry := c.entries[more.Name]
	if entry == nil {
		c.entries[more.Name] = new(more)
		return
	}
	entry.Count += more.Count
	entry.IsHandshake = entry.IsHandshake && more.IsHandshake
	entry.IsRead = entry.IsRead && more.IsRead
	entry.IsOneWay = entry.IsOneWay && more.IsOneWay
	entry.Errors |= more.Errors
}

func (c *Catalog) maskValues(name string) string {
	for prefix, segment := range segments(name) {
		if c.valuePrefixes[prefix] && mayBeValue(prefix, segment) {
			return c.maskValues(prefix + "*" + name[len(prefix)+len(segment):])
		}
	}
	return name
}

func (c *Catalog) mergeSiblings(name string) {
	for prefix := range segments(name) {
		if c.countWordsAfter(prefix) <= maxWordsAfter(prefix) {
			continue
		}
		c.valuePrefixes[prefix] = true
		// Prefixes that are already known can contain the value too.
		for _, known := range slices.Sorted(maps.Keys(c.valuePrefixes)) {
			delete(c.valuePrefixes, known)
			c.valuePrefixes[c.maskValues(known)] = true
		}
		entries := c.Entries()
		clear(c.entries)
		for _, entry := range entries {
			entry.Name = c.maskValues(entry.Name)
			c.count(entry)
		}
		return
	}
}

func (c *Catalog) countWordsAfter(prefix string) int {
	words := map[string]bool{}
	for name := range c.entries {
		rest, hasPrefix := strings.CutPrefix(name, prefix)
		word, _, _ := cutAny(rest, separatorsIn(name))
		if hasPrefix && mayBeValue(prefix, word) {
			words[word] = true
		}
	}
	return len(words)
}

func mayBeValue(prefix, segment string) bool {
	if segment == "" || segment == "*" || strings.HasSuffix(prefix, trpcPrefix) {
		return false
	}
	isInPath := strings.Contains(prefix, " /")
	return !isInPath || !isRoute(segment)
}

func maxWordsAfter(prefix string) int {
	switch {
	case endsWithSubject(prefix) && strings.HasSuffix(prefix, " "):
		return maxWordsAtRoot
	case strings.HasSuffix(prefix, "s/"):
		return maxWordsAfterPlural
	case strings.HasSuffix(prefix, " /"), strings.HasSuffix(prefix, "/api/"), strings.HasSuffix(strings.TrimRight(prefix, "0123456789/"), "/v"):
		return maxWordsAtRoot
	}
	return maxWordsElsewhere
}

// mayEndWithValue reports whether the name ends with a path, a key or a channel. Tables, methods and scripts are a part of the program.
func mayEndWithValue(r Request) bool {
	switch r.Protocol {
	case HTTP:
		return strings.Count(r.Name, " ") == 1 // an operation follows a second space
	case AMQP, NATS:
		return endsWithSubject(r.Name)
	case Redis:
		return !strings.Contains(r.Name, "EVALSHA") && !strings.Contains(r.Name, "SCRIPT ")
	}
	return strings.Contains(r.Name, "LISTEN ") || strings.Contains(r.Name, "NOTIFY ")
}

// segments yields each segment after the last space of a name, and all text before that segment.
func segments(name string) iter.Seq2[string, string] {
	return func(yield func(prefix, segment string) bool) {
		for start := strings.LastIndexByte(name, ' ') + 1; 0 < start && start < len(name); {
			segment, _, _ := cutAny(name[start:], separatorsIn(name))
			if segment != "" && !yield(name[:start], segment) {
				return
			}
			start += len(segment) + 1
		}
	}
}
