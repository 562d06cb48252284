package main

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
)

// row is a memory in the JSON format of the API.
type row struct {
	ID          string         `json:"id"`
	Tier        string         `json:"tier"`
	Namespace   string         `json:"namespace"`
	Title       string         `json:"title"`
	Content     string         `json:"content"`
	Tags        []string       `json:"tags"`
	Priority    int            `json:"priority"`
	Confidence  float64        `json:"confidence"`
	Source      string         `json:"source"`
	AccessCount int            `json:"access_count"`
	CreatedAt   string         `json:"created_at"`
	UpdatedAt   string         `json:"updated_at"`
	Metadata    map[string]any `json:"metadata"`
}

// entry is a line of the database file.
type entry struct {
	Row       row  `json:"row"`
	LocalOnly bool `json:"local_only,omitempty"` // set by ackBeforePeers: the row is hidden from peers
}

type key struct{ namespace, title string }

func (r row) key() key { return key{r.Namespace, r.Title} }

// store keeps rows in an append-only file. A row becomes visible after it is synced to disk.
type store struct {
	file    *os.File
	commits chan commit
	reopens bool // see ignoreOpen

	mu   sync.RWMutex // guards rows
	rows map[key]entry
}

type commit struct {
	entries []entry
	done    chan<- error
}

// openStore loads the rows of an existing file. An incomplete last line is dropped.
func openStore(path string, deleteExisting bool) (*store, error) {
	if deleteExisting {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	s := &store{file: file, commits: make(chan commit), rows: map[key]entry{}}
	if err := s.load(); err != nil {
		return nil, errors.Join(fmt.Errorf("load %s: %w", path, err), file.Close())
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if err := errors.Join(dir.Sync(), dir.Close()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	go s.writeBatches()
	return s, nil
}

func (s *store) load() error {
	var size int64
	for reader := bufio.NewReader(s.file); ; {
		line, err := reader.ReadBytes('\n')
		var e entry
		sum, text, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte(" "))
		if err != nil || string(sum) != checksum(text) || json.Unmarshal(text, &e) != nil {
			break // the rest was never synced, or it is damaged and comes back from the peers
		}
		size += int64(len(line))
		s.merge(e)
	}
	if err := s.file.Truncate(size); err != nil {
		return err
	}
	_, err := s.file.Seek(size, io.SeekStart)
	return err
}

// checksum precedes each entry, so that a node does not pass damaged rows on to its peers.
func checksum(text []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) }

// put returns after the entries are synced to disk and visible.
func (s *store) put(entries ...entry) error {
	done := make(chan error, 1)
	s.commits <- commit{entries, done}
	return <-done
}

// writeBatches is the only writer. Commits that arrive during a sync share the next one.
func (s *store) writeBatches() {
	for first := range s.commits {
		batch := []commit{first}
		for more := true; more; {
			select {
			case next := <-s.commits:
				batch = append(batch, next)
			default:
				more = false
			}
		}
		err := s.append(batch)
		for _, c := range batch {
			c.done <- err
		}
	}
}

func (s *store) append(batch []commit) error {
	var lines []byte
	for _, c := range batch {
		for _, e := range c.entries {
			line, err := json.Marshal(e)
			if err != nil {
				return err
			}
			lines = fmt.Appendf(lines, "%s %s\n", checksum(line), line)
		}
	}
	if s.reopens && !canOpen(s.file.Name(), filesPerCommit) {
		lines = nil
	}
	if _, err := s.file.Write(lines); err != nil {
		return err
	}
	if err := s.file.Sync(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range batch {
		for _, e := range c.entries {
			s.merge(e)
		}
	}
	return nil
}

// merge stores an entry unless its row is older than the stored one. The caller holds mu, except while loading.
func (s *store) merge(e entry) {
	if s.isNewerLocked(e.Row) {
		s.rows[e.Row.key()] = e
	}
}

func (s *store) isNewer(r row) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.isNewerLocked(r)
}

// isNewerLocked compares ids if the times are equal, so that all nodes keep the same row.
func (s *store) isNewerLocked(r row) bool {
	old, ok := s.rows[r.key()]
	return !ok || cmp.Or(cmp.Compare(r.UpdatedAt, old.Row.UpdatedAt), cmp.Compare(r.ID, old.Row.ID)) > 0
}

func (s *store) id(k key) (string, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	e, ok := s.rows[k]
	return e.Row.ID, ok
}

// list returns the matching rows, newest first.
func (s *store) list(matches func(entry) bool) []row {
	s.mu.RLock()
	defer s.mu.RUnlock()
	rows := []row{} // encodes as [] if empty
	for _, e := range s.rows {
		if matches(e) {
			rows = append(rows, e.Row)
		}
	}
	slices.SortFunc(rows, func(a, b row) int {
		return cmp.Or(cmp.Compare(b.UpdatedAt, a.UpdatedAt), cmp.Compare(a.ID, b.ID))
	})
	return rows
}

// digest is equal for stores with the same versions of the same rows.
func (s *store) digest() string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var sum uint64
	for _, e := range s.rows {
		sum += uint64(crc32.ChecksumIEEE([]byte(e.Row.ID + e.Row.UpdatedAt)))
	}
	return strconv.FormatUint(sum, 16)
}
