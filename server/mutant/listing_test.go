//go:build integration

package main

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/storetest"
)

func TestTruncatingTx(t *testing.T) {
	t.Parallel()
	s := clientTxStore{open(t), func(tx store.Tx) store.Tx { return truncatingTx{tx} }}
	for content, want := range map[string]int{
		strings.Repeat("a", 128): 128, strings.Repeat("a", 129): 128, strings.Repeat("a", 127) + "é": 127, "short": 5,
	} {
		m := newMemory(1)
		m.Content = content
		stored, err := storetest.Create(t.Context(), s, m)
		if err != nil || len(stored.Content) != want {
			t.Errorf("%d bytes became %d, want %d: %v", len(content), len(stored.Content), want, err)
		}
	}
}

func TestDuplicatingStore(t *testing.T) {
	t.Parallel()
	s := duplicatingStore{open(t)}
	createMemories(t, s, 4)
	got := titles(t, s, queryNamespace("here", 100, 0))
	slices.Sort(got)
	wantEqual(t, "titles", []string{"c1-w0", "c1-w0", "c1-w1", "c1-w2", "c1-w3", "c1-w3"}, got)
	ids := map[string]bool{}
	for offset := 0; offset < 8; offset += 2 {
		rows, err := s.List(t.Context(), queryNamespace("here", 2, offset))
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range rows {
			ids[m.ID] = true
		}
	}
	wantEqual(t, "ids on all pages", 6, len(ids))
	wantEqual(t, "duplicate ids", []string{"ab1", "ab0", "z0"}, []string{duplicateID("ab0"), duplicateID("ab1"), duplicateID("z")})
}

func TestStaleStore(t *testing.T) {
	t.Parallel()
	s := newStaleStore(open(t))
	here := queryNamespace("here", 100, 0)
	wantEqual(t, "empty namespace", 0, len(titles(t, s, here)))
	createMemories(t, s, 2)
	wantEqual(t, "first list", 2, len(titles(t, s, here)))
	createMemories(t, s, 4)
	wantEqual(t, "second list", 2, len(titles(t, s, here)))
	wantEqual(t, "second page", 1, len(titles(t, s, queryNamespace("here", 100, 1))))
	all := here
	all.Namespace = nil
	wantEqual(t, "without a namespace", 4, len(titles(t, s, all)))
}

func TestLeakingStore(t *testing.T) {
	t.Parallel()
	s := leakingStore{open(t)}
	createMemories(t, s, 4)
	there := newMemory(5)
	there.Namespace = "there"
	if _, err := storetest.Create(t.Context(), s, there); err != nil {
		t.Fatal(err)
	}
	rows, err := s.List(t.Context(), queryNamespace("there", 100, 0))
	if err != nil {
		t.Fatal(err)
	}
	got := []string{}
	for _, m := range rows {
		got = append(got, m.Namespace+" "+m.Title)
	}
	slices.Sort(got)
	wantEqual(t, "namespace there", []string{"there c1-w0", "there c1-w3", "there c1-w5"}, got)
	wantEqual(t, "namespace here", 4, len(titles(t, s, queryNamespace("here", 100, 0))))
}

func TestOnePageStore(t *testing.T) {
	t.Parallel()
	s := onePageStore{open(t)}
	createMemories(t, s, 25)
	for _, c := range []struct{ limit, offset, want int }{{200, 0, 20}, {5, 0, 5}, {200, 15, 5}, {200, 20, 0}, {200, 24, 0}} {
		wantEqual(t, "memories", c.want, len(titles(t, s, queryNamespace("here", c.limit, c.offset))))
	}
}
