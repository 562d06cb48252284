//go:build integration

package main

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// numbers returns the whole numbers below n.
func numbers(n int) []int {
	var all []int
	for i := range n {
		all = append(all, i)
	}
	return all
}

func TestSkipBetweenChunks(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{maxChunk: 0, maxChunk + 1: 1, 2*maxChunk + 1: 1, 2*maxChunk + 2: 2} {
		items := newItems(numbers(n)...)
		sent := skipBetweenChunks(0, slices.Clone(items))
		wantEqual(t, "missing", want, len(items)-len(sent))
	}
}

func TestLargeItems(t *testing.T) {
	t.Parallel()
	items := newItems(1, 2)
	items[1].Memory.Content = strings.Repeat("x", maxItem)
	original := &replication.Changes{Number: 3, Items: items}
	dropped := changeItems(dropLargeItems)(0, original).(*replication.Changes)
	wantEqual(t, "without large items", items[:1], dropped.Items)
	cut := changeMemories(cutContent)(0, original).(*replication.Changes)
	wantEqual(t, "cut content", contentBuffer, len(cut.Items[1].Memory.Content))
	wantEqual(t, "stored content", maxItem, len(items[1].Memory.Content))
	wantEqual(t, "short content", items[0], cut.Items[0])
	ping := &replication.Ping{}
	wantEqual(t, "another message", replication.Message(ping), changeMemories(cutContent)(0, ping))
}

func TestChangedFields(t *testing.T) {
	t.Parallel()
	item := newItems(1)[0]
	item.Memory.Metadata, item.Memory.Priority = []byte(`{"a":1}`), 7
	for name, test := range map[string]struct {
		change func(*memory.Memory)
		want   func(*memory.Memory)
	}{
		"metadata": {omitMetadata, func(m *memory.Memory) { m.Metadata = []byte("{}") }},
		"source":   {resetSource, func(m *memory.Memory) { m.Source = "api" }},
		"priority": {resetPriority, func(m *memory.Memory) { m.Priority = 5 }},
	} {
		want := *item.Memory
		test.want(&want)
		sent := changeMemories(test.change)(0, &replication.Changes{Items: []merge.Item{item}}).(*replication.Changes)
		wantEqual(t, name, want, *sent.Items[0].Memory)
		if err := merge.Validate(sent.Items[0]); err != nil {
			t.Errorf("%s: peers reject the memory: %v", name, err)
		}
	}
}

type logStore struct {
	store.Store
	length int
}

func (s logStore) Changes(_ int64, limit int, _ func(int64, merge.Origin) bool) ([]replication.Change, error) {
	return make([]replication.Change, min(limit, s.length)), nil
}

func TestFullPageLooksLikeTheLast(t *testing.T) {
	t.Parallel()
	for length, want := range map[int]int{9: 9, 10: 9, 25: 9} {
		page, _ := firstPageStore{logStore{length: length}}.Changes(0, 10, nil)
		wantEqual(t, "changes", want, len(page))
	}
}
