package transfer_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/transfer"
)

// contents returns the contents of a database by id.
func contents(t *testing.T, database *service.Service) map[string]string {
	t.Helper()
	exported, _ := exportAll(t, database)
	got := map[string]string{}
	for _, m := range exported.Memories {
		got[strings.TrimPrefix(m.Title, "title of ")] = m.Content
	}
	return got
}

// Times of updates, oldest first. Tuesday sorts after Wednesday as text: only the instants count.
const (
	monday  = "2024-01-01T00:00:00+00:00"
	tuesday = "2024-01-02T01:00:00+01:00"
	friday  = "2024-01-05T00:00:00+00:00"
)

// openPair returns two databases. Memory a is newer on the remote side, b is newer on the local side, and c and d
// exist on one side only.
func openPair(t *testing.T) (local, remote *service.Service) {
	t.Helper()
	local, remote = openDatabase(t), openDatabase(t)
	importText(t, local, exportText(t, []memory.Memory{
		newMemory("a", "local older", monday), newMemory("b", "local newer", friday), newMemory("c", "local only", monday),
	}))
	importText(t, remote, exportText(t, []memory.Memory{
		newMemory("a", "remote newer", tuesday), newMemory("b", "remote older", monday), newMemory("d", "remote only", monday),
	}, memory.Link{SourceID: "a", TargetID: "d", Relation: "supersedes", CreatedAt: "x"}))
	return local, remote
}

func TestSync(t *testing.T) {
	t.Parallel()
	before := []map[string]string{
		{"a": "local older", "b": "local newer", "c": "local only"}, {"a": "remote newer", "b": "remote older", "d": "remote only"},
	}
	newest := map[string]string{"a": "remote newer", "b": "local newer", "c": "local only", "d": "remote only"}
	overwrite := func(base, with map[string]string) map[string]string {
		merged := maps.Clone(base)
		maps.Copy(merged, with)
		return merged
	}
	for direction, want := range map[transfer.SyncDirection]struct {
		result        transfer.SyncResult
		local, remote map[string]string
		localLinks    int
		preview       transfer.SyncPreview
	}{
		transfer.SyncPull: {
			transfer.SyncResult{Pulled: 3}, overwrite(before[0], before[1]), before[1], 1,
			transfer.SyncPreview{Pull: transfer.SyncChanges{New: 1, Update: 1, Noop: 1, Links: 1}},
		},
		transfer.SyncPush: {
			transfer.SyncResult{Pushed: 3}, before[0], overwrite(before[1], before[0]), 0,
			transfer.SyncPreview{Push: transfer.SyncChanges{New: 1, Update: 1, Noop: 1}},
		},
		transfer.SyncMerge: {
			transfer.SyncResult{Pulled: 3, Pushed: 3}, newest, newest, 1,
			transfer.SyncPreview{
				Pull: transfer.SyncChanges{New: 1, Update: 1, Noop: 1, Links: 1}, Push: transfer.SyncChanges{New: 1, Update: 1, Noop: 1},
			},
		},
	} {
		t.Run(string(direction), func(t *testing.T) {
			t.Parallel()
			local, remote := openPair(t)
			preview, err := transfer.PreviewSync(t.Context(), local, remote, direction)
			if diff := cmp.Diff(want.preview, preview); diff != "" || err != nil {
				t.Errorf("preview: %v (-want +got):\n%s", err, diff)
			}
			if diff := cmp.Diff(before, []map[string]string{contents(t, local), contents(t, remote)}); diff != "" {
				t.Errorf("the preview changed something (-want +got):\n%s", diff)
			}
			result, err := transfer.Sync(t.Context(), local, remote, transfer.SyncOptions{AgentID: "bob", Direction: direction})
			if result.Pulled != want.result.Pulled || result.Pushed != want.result.Pushed || result.Refused != nil || err != nil {
				t.Errorf("got %+v, %v, want %+v", result, err, want.result)
			}
			if len(result.Archived) != 2 { // one version each of a and b
				t.Errorf("archived: %+v", result.Archived)
			}
			if diff := cmp.Diff([]map[string]string{want.local, want.remote}, []map[string]string{contents(t, local), contents(t, remote)}); diff != "" {
				t.Errorf("local, remote (-want +got):\n%s", diff)
			}
			if exported, _ := exportAll(t, local); len(exported.Links) != want.localLinks {
				t.Errorf("%d local links, want %d", len(exported.Links), want.localLinks)
			}
		})
	}
}

// TestSyncReplacesAgents checks that a sync replaces the agent ids of pulled memories, but not of pushed ones.
func TestSyncReplacesAgents(t *testing.T) {
	t.Parallel()
	agents := func(database *service.Service) map[string]string {
		exported, _ := exportAll(t, database)
		got := map[string]string{}
		for _, m := range exported.Memories {
			got[m.ID] = m.AgentID()
		}
		return got
	}
	for trusted, pulled := range map[bool]string{false: "bob", true: "ann"} {
		local, remote := openPair(t)
		options := transfer.SyncOptions{AgentID: "bob", Direction: transfer.SyncMerge, TrustSource: trusted}
		if _, err := transfer.Sync(t.Context(), local, remote, options); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(map[string]string{"a": "ann", "b": "ann", "c": "ann", "d": pulled}, agents(local)); diff != "" {
			t.Errorf("trusted %t, local (-want +got):\n%s", trusted, diff)
		}
		if diff := cmp.Diff(map[string]string{"a": "ann", "b": "ann", "c": "ann", "d": "ann"}, agents(remote)); diff != "" {
			t.Errorf("trusted %t, remote (-want +got):\n%s", trusted, diff)
		}
	}
}

// TestMergeKeepsDeletions deletes two memories on one side. A merge reports them and does not restore them, even
// though the other side changed one later. A pull restores both.
func TestMergeKeepsDeletions(t *testing.T) {
	t.Parallel()
	local, remote := openPair(t)
	merge := transfer.SyncOptions{AgentID: "bob", Direction: transfer.SyncMerge}
	if _, err := transfer.Sync(t.Context(), local, remote, merge); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"a", "d"} {
		if _, err := local.Delete(t.Context(), id, "bob"); err != nil {
			t.Fatal(err)
		}
	}
	content := "changed after the deletion"
	if _, err := remote.Update(t.Context(), "d", memory.Patch{Content: &content}, "bob"); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		result, err := transfer.Sync(t.Context(), local, remote, merge)
		refused, want := slices.Sorted(slices.Values(result.Errors())), []string{"a: the memory was deleted", "d: the memory was deleted"}
		if result.Pulled != 4 || result.Pushed != 2 || !slices.Equal(refused, want) || result.Dropped() != 0 || err != nil {
			t.Errorf("%+v, %v", result, err)
		}
		if diff := cmp.Diff(map[string]string{"b": "local newer", "c": "local only"}, contents(t, local)); diff != "" {
			t.Errorf("local (-want +got):\n%s", diff)
		}
		if got := contents(t, remote); len(got) != 4 || got["d"] != content {
			t.Errorf("remote: %v", got)
		}
	}
	for range 2 {
		result, err := transfer.Sync(t.Context(), local, remote, transfer.SyncOptions{AgentID: "bob", Direction: transfer.SyncPull})
		if err != nil || result.Pulled != 4 || result.Refused != nil {
			t.Errorf("%+v, %v", result, err)
		}
		if got := contents(t, local); len(got) != 4 || got["d"] != content {
			t.Errorf("local: %v", got)
		}
	}
	if m, err := local.Get(t.Context(), "d"); err != nil || m.ID != "d" { // Get also finds ids that start with d
		t.Errorf("the restored id is %q: %v", m.ID, err)
	}
}

// TestSyncReportsConflicts syncs a memory whose id belongs to another title on the remote side.
func TestSyncReportsConflicts(t *testing.T) {
	t.Parallel()
	local, remote := openDatabase(t), openDatabase(t)
	importText(t, local, exportText(t, newMemories(3)))
	other := newMemory("row-000001", "another", friday)
	other.Title = "another title"
	importText(t, remote, exportText(t, []memory.Memory{other}))
	for direction, want := range map[transfer.SyncDirection]string{
		transfer.SyncPush:  "row-000001: UNIQUE constraint failed: memories.id",
		transfer.SyncMerge: "row-000001: the id belongs to a memory with another title or namespace",
	} {
		result, err := transfer.Sync(t.Context(), local, remote, transfer.SyncOptions{AgentID: "bob", Direction: direction})
		if err != nil || !slices.Equal(result.Errors(), []string{want}) || result.Dropped() != 1 {
			t.Errorf("%s: %+v, %v, want %q", direction, result, err, want)
		}
	}
}
