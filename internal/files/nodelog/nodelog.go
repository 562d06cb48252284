// Package nodelog keeps the output of a node in a file of bounded size.
package nodelog

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"time"
)

// maxLogSize limits the file with the output of a node. Of more, only the first half of it and the last lines are kept.
const maxLogSize = 32 << 20

// Log writes the output of all runs of a node to a file.
type Log struct {
	path string // "" if there is no file

	mu     sync.Mutex // guards the fields below
	file   *os.File   // nil if there is none or it is closed
	size   int        // of the file
	err    error      // the first failure to write
	stamps stamps
}

// Open creates the file. With an empty path, the log keeps nothing.
func Open(path string) (*Log, error) {
	if path == "" {
		return &Log{}, nil
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o600) // it is not redacted yet
	if err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	return &Log{path: path, file: file}, nil
}

// Path returns the path of the file, or "" if there is none.
func (l *Log) Path() string { return l.path }

// Write never fails, because a full disk must not break the node's output pipe.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil || l.err != nil {
		return len(p), nil
	}
	if l.size+len(p) > maxLogSize {
		l.err = l.file.Truncate(maxLogSize / 2)
		l.stamps.cut(maxLogSize / 2)
		l.size = maxLogSize/2 + len(omission)
		if _, err := l.file.WriteString(omission); l.err == nil {
			l.err = err
		}
	}
	if l.err == nil {
		l.stamps.add(Stamp{Offset: int64(l.size), UnixNano: time.Now().UnixNano()})
		_, l.err = l.file.Write(p)
		l.size += len(p)
	}
	return len(p), nil
}

// MarkStart notes that a run of the node begins.
func (l *Log) MarkStart() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stamps.add(Stamp{Offset: int64(l.size), UnixNano: time.Now().UnixNano(), IsStart: true})
}

// omission replaces the lines that a log has lost.
const omission = "\n[lines omitted: the log became too long]\n"

// Close closes the file, writes its stamps beside it, and returns the first failure to write it.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return nil
	}
	err := errors.Join(l.err, l.file.Close())
	if l.size > 0 {
		_ = l.stamps.write(l.path) // the log counts without its times
	}
	l.file = nil
	if err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	return nil
}
