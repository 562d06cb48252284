package aimemory

import (
	"bytes"
	"sync"

	"chaosctl/cluster"
)

const (
	cachedPages   = 4
	maxCachedPage = 1 << 20 // in bytes
)

// pageCache keeps the rows of the last pages, because nodes that agree return the same text again and again. It is safe for
// concurrent use.
type pageCache struct {
	mu     sync.Mutex // also held while a page is decoded: others often wait for the same one
	pages  [cachedPages]decodedPage
	oldest int
}

type decodedPage struct {
	namespace  string
	withFields bool
	text       []byte
	rows       []cluster.Row
}

// rows returns the rows of a page, which callers must not change.
func (c *pageCache) rows(text []byte, namespace string, withFields bool) ([]cluster.Row, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.pages {
		if p.namespace == namespace && p.withFields == withFields && bytes.Equal(p.text, text) {
			return p.rows, nil
		}
	}
	rows, err := decodePage(text, namespace, withFields)
	if err == nil && len(text) <= maxCachedPage {
		c.pages[c.oldest] = decodedPage{namespace, withFields, text, rows}
		c.oldest = (c.oldest + 1) % cachedPages
	}
	return rows, err
}
