package main

import (
	"chaosctl/internal/input/clip"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

// maxStoredContent is in bytes.
const maxStoredContent = 128

// truncatingTx silently cuts long contents.
type truncatingTx struct{ store.Tx }

func (t truncatingTx) Create(m memory.Memory) (memory.Memory, error) {
	if len(m.Content) > maxStoredContent {
		m.Content = clip.Head(m.Content, maxStoredContent)
	}
	return t.Tx.Create(m)
}
