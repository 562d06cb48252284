// Package sqlitefeed follows the SQLite databases of a cluster. It takes no lock, and changes no file.
//
// Suppose that a node commits an order. Before its first write, it has the lock and waits in a system call. If this is the first commit
// to its database, the source copies the pages now. At the end of the transaction, the node waits again, and the source notes the pages
// that differ. Take later reads the tables with such pages from both versions, and compares their rows. So each commit has its own
// changes, and no copy is ever torn.
package sqlitefeed

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"syscall"

	"chaosctl/cluster/feed"
	"chaosctl/cluster/hook/sqlitecalls"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/metrics/history"
)

// Source implements feed.Source.
type Source struct {
	roles      history.Roles
	isExcepted func(table, column string) bool
	stop       func()

	mu      sync.Mutex
	files   map[string]*file
	commits []commit
	count   int
	err     error
}

type file struct {
	name string
	// latest follows the commits, and taken follows Take.
	latest, taken image
}

type commit struct {
	*file
	patch
	node int
}

// Open begins to follow each database at its next commit. isExcepted gets an empty column for a whole table.
func Open(w *sqlitecalls.Watcher, roles history.Roles, isExcepted func(table, column string) bool) *Source {
	s := &Source{roles: roles, isExcepted: isExcepted, files: map[string]*file{}}
	s.stop = w.Follow(func(e sqlitecalls.Event) seccomp.Decision {
		s.follow(e)
		return seccomp.Decision{}
	})
	return s
}

func (s *Source) follow(e sqlitecalls.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[e.Path]
	isFirst := e.Step == sqlitecalls.Commit && f == nil
	isEnd := e.Step == sqlitecalls.End && f != nil
	name := filepath.Base(e.Path)
	if !isFirst && !isEnd || s.err != nil || s.isExcepted(name, "") {
		return
	}
	now, err := readImage(e.ReachablePath())
	switch {
	case errors.Is(err, syscall.ENOENT), errors.Is(err, syscall.ESRCH): // The node has been killed.
	case err != nil:
		s.err = fmt.Errorf("read %s: %w", name, err)
	case isFirst:
		s.files[e.Path] = &file{name: name, latest: now, taken: now}
	default:
		s.commits = append(s.commits, commit{file: f, patch: f.latest.patchTo(now), node: e.Node})
		f.latest = now
	}
}

// Take implements feed.Source.
func (s *Source) Take(context.Context) (changes []feed.Change, _ error) {
	s.mu.Lock()
	commits, err := s.commits, s.err
	s.commits = nil
	s.mu.Unlock()
	for _, c := range commits {
		before := c.taken
		c.taken = before.with(c.patch)
		own, err := compare(before, c.taken, c.pages, s.isExcepted)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", c.name, err)
		}
		s.count++
		for _, change := range own {
			if c.node >= 0 {
				change.Role = s.roles.Of(c.node).Name
			}
			change.Transaction = fmt.Sprint(c.name, " ", s.count)
			changes = append(changes, change)
		}
	}
	return changes, err
}

// Close implements feed.Source.
func (s *Source) Close() { s.stop() }
