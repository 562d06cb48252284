package storetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

func testGet(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	for i, id := range []string{"b-2", "b-1", "b-10", "B-3", "c%d", "cxd", "c_e", "é-1", "exact", "exactly"} {
		create(t, s, newMemory(fmt.Sprint("t", i), i, func(m *memory.Memory) { m.ID = id }))
	}
	find := func(text, want string) {
		t.Helper()
		m, err := s.Get(t.Context(), text)
		if err != nil || m.ID != want {
			t.Errorf("get %q: got %q, %v, want %q", text, m.ID, err, want)
		}
	}
	find("b-1", "b-1")
	find("exact", "exact")
	find("b-10", "b-10")
	find("b-2", "b-2")
	find("B-2", "b-2")
	find("EXACTL", "exactly")
	find("b-3", "B-3")
	find("c%", "c%d")
	find("c_", "c_e")
	find("é", "é-1")
	for _, text := range []string{"missing", "", "%", "_", "b-1%", "c%d ", "xact", "É"} {
		if m, err := s.Get(t.Context(), text); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("get %q: got %q, %v, want ErrNotFound", text, m.ID, err)
		}
	}
	_, err := s.Get(t.Context(), "b-")
	ambiguous, ok := errors.AsType[*store.AmbiguousPrefixError](err)
	if !ok {
		t.Fatalf("got %v, want *AmbiguousPrefixError", err)
	}
	diff(t, "in storage order", []string{"b-2", "b-1", "b-10", "B-3"}, ambiguous.IDs)
	many := make([]string, store.MaxAmbiguousIDs+1)
	write(t, s, func(tx store.Tx) error {
		for i := range many {
			many[i] = fmt.Sprintf("many-%03d", i)
			if _, err := tx.Create(newMemory(many[i], i, func(m *memory.Memory) { m.ID = many[i] })); err != nil {
				return err
			}
		}
		return nil
	})
	_, err = s.Get(t.Context(), "many")
	if ambiguous, ok := errors.AsType[*store.AmbiguousPrefixError](err); !ok || !ambiguous.More {
		t.Errorf("got %v, want an error with some of the ids", err)
	} else {
		diff(t, "first ids", many[:store.MaxAmbiguousIDs], ambiguous.IDs)
	}
	if _, err := s.Get(t.Context(), "EXACT"); err == nil {
		t.Error("an ambiguous prefix matched an id with another case")
	}
}

func testList(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	agent := func(id string) func(*memory.Memory) {
		return func(m *memory.Memory) { m.Metadata = []byte(`{"agent_id":"` + id + `"}`) }
	}
	create(t, s, newMemory("a", 1, agent("ann"), func(m *memory.Memory) { m.Tags = []string{"x", "y"} }))
	create(t, s, newMemory("b", 2, agent("bob"), func(m *memory.Memory) { m.Tier, m.Tags = memory.TierShort, []string{"x,y"} }))
	create(t, s, newMemory("c", 3, agent("ann"), func(m *memory.Memory) { m.Namespace, m.Priority = "o", 9 }))
	create(t, s, newMemory("d", 4, func(m *memory.Memory) { m.Namespace, m.Priority, m.Tags = "o/p", 3, []string{"X"} }))

	tests := []struct {
		name string
		q    store.Query
		want []string
	}{
		{"all", store.Query{}, []string{"c", "b", "a", "d"}},
		{"namespace", store.Query{Namespace: new("o")}, []string{"c"}},
		{"empty namespace", store.Query{Namespace: new("")}, []string{}},
		{"tier", store.Query{Tier: new(memory.TierShort)}, []string{"b"}},
		{"priority", store.Query{MinPriority: new(int32(5))}, []string{"c", "b", "a"}},
		{"tag", store.Query{Tag: new("x")}, []string{"a"}},
		{"tags, or one with a comma", store.Query{Tag: new("x,y")}, []string{"b", "a"}},
		{"tags with blanks", store.Query{Tag: new(" y , x,")}, []string{"a"}},
		{"tags of which one is missing", store.Query{Tag: new("x,z")}, []string{}},
		{"a comma alone", store.Query{Tag: new(",")}, []string{}},
		{"since, another offset", store.Query{Since: new("2026-01-01T01:00:02.5+01:00")}, []string{"c", "d"}},
		{"until, another offset", store.Query{Until: new("2025-12-31T16:00:01Z")}, []string{}},
		{"until, Z", store.Query{Until: new("2026-01-01T00:00:02Z")}, []string{"b", "a"}},
		{"until a year", store.Query{Until: new("2026")}, []string{}},
		{"empty tag", store.Query{Tag: new("")}, []string{}},
		{"agent", store.Query{AgentID: new("ann")}, []string{"c", "a"}},
		{"prefix of an agent", store.Query{AgentID: new("an")}, []string{}},
		{"since, inclusive", store.Query{Since: new(timestamp(3))}, []string{"c", "d"}},
		{"until, inclusive", store.Query{Until: new(timestamp(2))}, []string{"b", "a"}},
		{"texts, not times", store.Query{Since: new("9")}, []string{}},
		{"all together", store.Query{Namespace: new("n"), AgentID: new("ann"), Tag: new("y")}, []string{"a"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			test.q.Limit = 10
			got, err := s.List(t.Context(), test.q)
			diff(t, "titles", test.want, titlesOf(must(t, got, err)))
		})
	}
}

func testListPages(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	var want []string
	for i := range 25 {
		title := fmt.Sprintf("t%02d", i)
		want = append(want, title)
		// Ten memories with equal priority and time, ten with rising priority, five with rising time.
		create(t, s, newMemory(title, max(0, i-20), func(m *memory.Memory) {
			m.Priority = 1
			if i >= 10 && i < 20 {
				m.Priority = int32(i - 9) //nolint:gosec // small
			}
		}))
	}
	rank := func(title string) (priority, seconds int) {
		var i int
		fmt.Sscanf(title, "t%d", &i) //nolint:errcheck // made by this test
		if i >= 10 && i < 20 {
			return i - 9, 0
		}
		return 1, max(0, i-20)
	}
	slices.SortStableFunc(want, func(a, b string) int {
		pa, sa := rank(a)
		pb, sb := rank(b)
		if pa != pb {
			return pb - pa
		}
		return sb - sa
	})
	for limit := 1; limit <= 26; limit++ {
		got := []string{}
		for {
			page, err := s.List(t.Context(), store.Query{Limit: limit, Offset: len(got)})
			if len(must(t, page, err)) == 0 {
				break
			}
			if len(page) > limit {
				t.Fatalf("%d memories, limit %d", len(page), limit)
			}
			got = append(got, titlesOf(page)...)
		}
		diff(t, fmt.Sprintf("pages of %d", limit), want, got)
	}
	none, err := s.List(t.Context(), store.Query{Limit: 0})
	diff(t, "limit 0", []string{}, titlesOf(must(t, none, err)))
}

func testUpdatedSince(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	create(t, s, newMemory("c", 3, func(m *memory.Memory) { m.Priority = memory.MinPriority }))
	create(t, s, newMemory("a", 1, func(m *memory.Memory) {
		m.Tier, m.ExpiresAt, m.Priority = memory.TierMid, new(timestamp(2)), memory.MaxPriority
	}))
	create(t, s, newMemory("b", 2, func(m *memory.Memory) { m.UpdatedAt = "2025-12-31T16:00:02-08:00" })) // equals timestamp(2)
	for _, test := range []struct {
		since string
		limit int
		want  []string
	}{
		{"", 10, []string{"a", "b", "c"}},
		{"", 2, []string{"a", "b"}},
		{"", 0, []string{}},
		{timestamp(1), 10, []string{"b", "c"}},
		{"2026-01-01T00:00:02Z", 10, []string{"c"}},
		{"2026-01-01T01:00:01.999+01:00", 10, []string{"b", "c"}},
		{timestamp(3), 10, []string{}},
	} {
		got, err := s.UpdatedSince(t.Context(), test.since, test.limit)
		diff(t, fmt.Sprintf("since %q, at most %d", test.since, test.limit), test.want, titlesOf(must(t, got, err)))
	}
}

func testExpired(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	expiring := func(title string, in time.Duration, zone *time.Location) {
		t.Helper()
		create(t, s, newMemory(title, 1, func(m *memory.Memory) {
			m.Tier, m.ExpiresAt = memory.TierMid, new(time.Now().Add(in).In(zone).Format(time.RFC3339Nano))
		}))
	}
	// Compared as texts, these times have the opposite order.
	expiring("past", -time.Minute, time.FixedZone("", 8*3600))
	expiring("soon", time.Minute, time.FixedZone("", -8*3600))
	expiring("later", 2*time.Hour, time.UTC)
	create(t, s, newMemory("never", 1))

	rows, err := s.List(t.Context(), store.Query{Limit: 10})
	diff(t, "listed", []string{"soon", "later", "never"}, titlesOf(must(t, rows, err)))
	namespaces, err := s.Namespaces(t.Context())
	diff(t, "namespaces", []store.Count{{Name: "n", Count: 3}}, must(t, namespaces, err))
	diff(t, "by id", "past", get(t, s, "id-past").Title)
	rows, err = s.UpdatedSince(t.Context(), "", 10)
	diff(t, "updated since", []string{"past", "soon", "later", "never"}, titlesOf(must(t, rows, err)))
	size, err := s.CountMemories(t.Context())
	diff(t, "size", int64(4), must(t, size, err))
	stats, err := s.Stats(t.Context())
	diff(t, "expiring soon", int64(1), must(t, stats, err).ExpiringSoon)
	diff(t, "total", int64(4), stats.Total)
	similar, err := s.Similar(t.Context(), "n", "past")
	diff(t, "similar", []string{"id-past"}, must(t, similar, err))
}

func testSimilar(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	create(t, s, newMemory("The quick brown fox", 1))
	create(t, s, newMemory("Slow", 2, func(m *memory.Memory) { m.Content = "a quick one" }))
	create(t, s, newMemory("Tagged", 3, func(m *memory.Memory) { m.Tags = []string{"Quick"} }))
	create(t, s, newMemory("quick", 4, func(m *memory.Memory) { m.ID, m.Namespace = "elsewhere", "o" }))
	create(t, s, newMemory("unlike", 5))

	similar := func(title string) []string {
		t.Helper()
		ids, err := s.Similar(t.Context(), "n", title)
		got := must(t, slices.Clone(ids), err)
		slices.Sort(got)
		return got
	}
	diff(t, "by title, content and tags", []string{"id-Slow", "id-Tagged", "id-The quick brown fox"}, similar("QUICK!"))
	diff(t, "any word", []string{"id-The quick brown fox"}, similar("fox or dog"))
	diff(t, "none", []string(nil), similar("nothing in common"))
	for _, hostile := range []string{
		"", " ", `"`, `' OR 1=1 --`, "*", "AND", "a AND", "NEAR(", "title:", "-", "^", "🙂", "日本語", "\x00",
		strings.Repeat("word ", 3000), strings.Repeat("x", 20000),
	} {
		similar(hostile)
	}
	fill(t, s, 60)
	if got := similar("row"); len(got) != 5 {
		t.Errorf("%d of 60 similar memories, want 5", len(got))
	}
	got, err := s.Similar(t.Context(), "n", "row 059 quick")
	if must(t, got, err); len(got) != 5 || got[0] != "id-row 059" {
		t.Errorf("got %v, want the one with the most shared words first", got)
	}
}

func testStats(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	stats := func() store.Stats {
		t.Helper()
		got, err := s.Stats(t.Context())
		return must(t, got, err)
	}
	empty := stats()
	diff(t, "empty", store.Stats{
		ByTier: []store.Count{}, ByNamespace: []store.Count{}, DBSizeBytes: empty.DBSizeBytes,
	}, empty)
	fill(t, s, 3)
	create(t, s, newMemory("x", 1, func(m *memory.Memory) { m.Namespace, m.Tier = "o", memory.TierShort }))
	create(t, s, newMemory("y", 1, func(m *memory.Memory) { m.Namespace, m.Tier = "a", memory.TierShort }))
	got := stats()
	if got.DBSizeBytes <= 0 {
		t.Errorf("%d bytes", got.DBSizeBytes)
	}
	diff(t, "stats", store.Stats{
		Total:       5,
		ByTier:      []store.Count{{Name: "long", Count: 3}, {Name: "short", Count: 2}},
		ByNamespace: []store.Count{{Name: "n", Count: 3}, {Name: "a", Count: 1}, {Name: "o", Count: 1}},
		DBSizeBytes: got.DBSizeBytes,
	}, got)
	namespaces, err := s.Namespaces(t.Context())
	diff(t, "namespaces", got.ByNamespace, must(t, namespaces, err))
}

func testSyncClock(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	clock := func(agent string) map[string]string {
		t.Helper()
		got, err := s.SyncClock(t.Context(), agent)
		return must(t, got, err)
	}
	diff(t, "empty", map[string]string{}, clock("me"))
	for _, seen := range [][3]string{
		{"me", "p", timestamp(5)}, {"me", "q", timestamp(1)}, {"me", "p", timestamp(3)}, {"me", "q", timestamp(2)}, {"you", "p", timestamp(9)},
	} {
		must(t, 0, s.UpdateSyncClock(t.Context(), seen[0], seen[1], seen[2]))
	}
	diff(t, "mine", map[string]string{"p": timestamp(5), "q": timestamp(2)}, clock("me"))
	diff(t, "yours", map[string]string{"p": timestamp(9)}, clock("you"))
}

func testCheckHealth(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	for _, title := range []string{"", "plain words", "日本語", "!?", "\u0301", "🙂 é x\u0301y"} {
		if title != "" {
			create(t, s, newMemory(title, 1))
			create(t, s, newMemory(title, 2)) // updates the index
		}
		if err := s.CheckHealth(t.Context()); err != nil {
			t.Errorf("newest title %q: %v", title, err)
		}
	}
}
