// Package nodelog reads the log of a node while it grows, and bounds when its lines were written.
package nodelog

import (
	"bytes"
	"io"
	"regexp"

	"chaosctl/cluster/lab"
)

// Tail reads the new lines of a node. A log that cannot be read has none.
type Tail struct {
	node   lab.Node
	offset int64
}

// NewTail begins at the present end of the log.
func NewTail(n lab.Node) *Tail {
	size, _ := Size(n)
	return &Tail{n, size}
}

// maxTail bounds one reading, and so the length of a line.
const maxTail = 1 << 20

// Matches consumes the new complete lines, and reports whether one of them matches.
func (t *Tail) Matches(pattern *regexp.Regexp) bool {
	log, err := OpenAt(t.node, t.offset)
	if err != nil {
		return false
	}
	defer log.Close()
	text, _ := io.ReadAll(io.LimitReader(log, maxTail))
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 || len(text) < maxTail {
		text = text[:end+1]
	}
	t.offset += int64(len(text))
	for line := range bytes.Lines(text) {
		if pattern.Match(bytes.TrimRight(line, "\r\n")) {
			return true
		}
	}
	return false
}

// OpenAt opens the log of a node at an offset in bytes.
func OpenAt(n lab.Node, offset int64) (io.ReadCloser, error) {
	log, err := n.Log()
	if err != nil {
		return nil, err
	}
	if file, ok := log.(io.Seeker); ok {
		_, err = file.Seek(offset, io.SeekStart)
	} else {
		_, err = io.CopyN(io.Discard, log, offset)
	}
	if err != nil {
		log.Close()
		return nil, err
	}
	return log, nil
}

// Size returns the length of a node's log in bytes.
func Size(n lab.Node) (int64, error) {
	log, err := n.Log()
	if err != nil {
		return 0, err
	}
	defer log.Close()
	if file, ok := log.(io.Seeker); ok {
		return file.Seek(0, io.SeekEnd)
	}
	return io.Copy(io.Discard, log)
}
