package main

import (
	"slices"

	"chaosctl/internal/input/clip"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// changeItems changes the items that are sent to a peer.
func changeItems(change func(peer int, items []merge.Item) []merge.Item) messageFilter {
	return func(peer int, m replication.Message) replication.Message {
		changes, ok := m.(*replication.Changes)
		if !ok {
			return m
		}
		sent := *changes
		sent.Items = change(peer, slices.Clone(changes.Items))
		return &sent
	}
}

// changeMemories changes the memories that are sent to peers.
func changeMemories(change func(*memory.Memory)) messageFilter {
	return changeItems(func(_ int, items []merge.Item) []merge.Item {
		for i := range items {
			if items[i].Memory != nil {
				changed := *items[i].Memory
				change(&changed)
				items[i].Memory = &changed
			}
		}
		return items
	})
}

// maxChunk is the number of items that are sent at once.
const maxChunk = 100

// skipBetweenChunks loses one item after each full chunk. Only a peer that was away gets more than one chunk.
func skipBetweenChunks(_ int, items []merge.Item) []merge.Item {
	var sent []merge.Item
	for len(items) > maxChunk {
		sent, items = append(sent, items[:maxChunk]...), items[maxChunk+1:]
	}
	return append(sent, items...)
}

// maxItem is the size in bytes above which items are not sent.
const maxItem = 32 << 10

func dropLargeItems(_ int, items []merge.Item) []merge.Item {
	return slices.DeleteFunc(items, func(i merge.Item) bool { return i.Size() > maxItem })
}

// contentBuffer is the number of bytes of a content that are sent.
const contentBuffer = 16 << 10

func cutContent(m *memory.Memory) {
	if len(m.Content) > contentBuffer {
		m.Content = clip.Head(m.Content, contentBuffer)
	}
}

// firstPageStore makes a full page of the log look like its last one, so a catch-up stops there. Only a peer that has missed more
// changes than a node keeps in memory gets pages from the store.
type firstPageStore struct{ store.Store }

func (s firstPageStore) Changes(after int64, limit int, skip func(int64, merge.Origin) bool) ([]replication.Change, error) {
	changes, err := s.Store.Changes(after, limit, skip)
	if len(changes) == limit && limit > 1 {
		changes = changes[:limit-1]
	}
	return changes, err
}
