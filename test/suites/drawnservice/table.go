package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// row is a version of a key. The latest one wins, which is safe because all nodes share one clock.
type row struct {
	Key       string
	Value     string
	IsDeleted bool
	Time      int64
}

func newRow(key, value string) row { return row{Key: key, Value: value, Time: time.Now().UnixNano()} }

// table holds a node's rows in memory and in a journal.
type table struct {
	isSynced  bool
	recovered map[string]bool // the keys that the journal had at the start

	mu      sync.Mutex
	file    *os.File
	journal []row
	latest  map[string]row
}

func openTable(dir string, isSynced bool) (*table, error) {
	file, err := os.OpenFile(filepath.Join(dir, "journal"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	t := &table{isSynced: isSynced, recovered: map[string]bool{}, file: file, latest: map[string]row{}}
	text = wholeLines(text)
	for line := range bytes.Lines(text) {
		var r row
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, err
		}
		t.apply(r)
		t.recovered[r.Key] = true
	}
	return t, errors.Join(file.Truncate(int64(len(text))), syncFolder(dir))
}

// wholeLines drops a last line that a crash has cut short.
func wholeLines(text []byte) []byte { return text[:bytes.LastIndexByte(text, '\n')+1] }

func syncFolder(dir string) error {
	folder, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

func (t *table) apply(r row) {
	t.journal = append(t.journal, r)
	t.latest[r.Key] = r
}

func (t *table) merge(rows ...row) {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := len(t.journal)
	for _, r := range rows {
		if r.Time > t.latest[r.Key].Time {
			check(json.NewEncoder(t.file).Encode(r))
			t.apply(r)
		}
	}
	if t.isSynced && len(t.journal) > before {
		check(t.file.Sync())
	}
}

func (t *table) get(key string) (value string, exists bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r, exists := t.latest[key]
	return r.Value, exists && !r.IsDeleted
}

func (t *table) values() map[string]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	values := map[string]string{}
	for key, r := range t.latest {
		if !r.IsDeleted {
			values[key] = r.Value
		}
	}
	return values
}

func (t *table) since(position int) []row {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.journal[min(position, len(t.journal)):]
}
