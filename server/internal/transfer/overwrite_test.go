package transfer_test

import (
	"encoding/json"
	"testing"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/transfer"
)

func TestImportArchivesOverwrittenMemory(t *testing.T) {
	t.Parallel()
	const before, now, after = "2024-01-01T00:00:00Z", "2024-01-02T00:00:00Z", "2024-01-03T00:00:00Z"
	for name, test := range map[string]struct {
		id, content, updatedAt, metadata string
		isArchived                       bool
	}{
		"older":                   {"a", "other", before, `{}`, true},
		"older and longer":        {"a", "text and more", before, `{}`, true},
		"older metadata":          {"a", "text", before, `{"k":1}`, true},
		"same time":               {"a", "other", now, `{}`, true},
		"another memory":          {"b", "other", after, `{}`, true},
		"equal but for its agent": {"a", "text", now, `{"agent_id":"bob","imported_from_agent_id":"ann"}`, false},
		"later version":           {"a", "other", after, `{}`, true},
		"later metadata":          {"a", "text", after, `{"k":1}`, true},
		"later and equal":         {"a", "text", after, `{}`, false},
		"later and continued":     {"a", "text and more", after, `{}`, false},
		"continued":               {"b", "text and more", after, `{}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, existing := openDatabase(t), newMemory("a", "text", now)
			importText(t, db, exportText(t, []memory.Memory{existing}))
			imported := newMemory(test.id, test.content, test.updatedAt)
			imported.Title, imported.Metadata = existing.Title, json.RawMessage(test.metadata)
			result := importText(t, db, exportText(t, []memory.Memory{imported}))
			archive, err := db.ListArchive(t.Context(), nil, 10, 0)
			if err != nil || len(archive) != len(result.Archived) || (len(archive) == 1) != test.isArchived {
				t.Fatalf("archive %+v, result %+v, %v", archive, result, err)
			}
			if !test.isArchived {
				return
			}
			if _, err := db.Delete(t.Context(), "a", "bob"); err != nil {
				t.Fatal(err)
			}
			if restored, err := db.Restore(t.Context(), result.Archived[0].ID, "bob"); err != nil || restored.Memory.Content != "text" {
				t.Errorf("restored %+v, %v", restored, err)
			}
		})
	}
}

func TestLinksFollowMergedMemory(t *testing.T) {
	t.Parallel()
	db, memories := openDatabase(t), newMemories(2)
	existing := memories[0]
	existing.ID = "existing"
	importText(t, db, exportText(t, []memory.Memory{existing}))
	result := importText(t, db, exportText(t, memories, memory.Link{SourceID: memories[0].ID, TargetID: memories[1].ID, Relation: "supersedes"}))
	if exported, _ := exportAll(t, db); result.Dropped() != 0 || len(exported.Links) != 1 || exported.Links[0].SourceID != existing.ID {
		t.Errorf("links %+v, errors %q", exported.Links, result.Errors())
	}
}

func TestMergeArchivesOtherMemoryWithTheTitle(t *testing.T) {
	t.Parallel()
	local, remote := openDatabase(t), openDatabase(t)
	older, newer := newMemory("a", "older", "2024-01-01T00:00:00Z"), newMemory("b", "newer", "2024-01-02T00:00:00Z")
	newer.Title = older.Title
	importText(t, local, exportText(t, []memory.Memory{older}))
	importText(t, remote, exportText(t, []memory.Memory{newer}))
	for range 2 {
		_, err := transfer.Sync(t.Context(), local, remote, transfer.SyncOptions{AgentID: "bob", Direction: transfer.SyncMerge})
		here, _ := local.ListArchive(t.Context(), nil, 10, 0)
		there, _ := remote.ListArchive(t.Context(), nil, 10, 0)
		if err != nil || len(here) != 1 || here[0].Content != "older" || len(there) != 0 {
			t.Fatalf("archives %+v and %+v, %v", here, there, err)
		}
	}
}

// TestSyncArchivesUnseenEdit edits the content on one side, and then changes only the priority on the other.
func TestSyncArchivesUnseenEdit(t *testing.T) {
	t.Parallel()
	for _, direction := range []transfer.SyncDirection{transfer.SyncMerge, transfer.SyncPull} {
		local, remote := openDatabase(t), openDatabase(t)
		base := exportText(t, []memory.Memory{newMemory("a", "base", monday)})
		importText(t, local, base)
		importText(t, remote, base)
		if _, err := local.Update(t.Context(), "a", memory.Patch{Content: new("edit")}, "bob"); err != nil {
			t.Fatal(err)
		}
		if _, err := remote.Update(t.Context(), "a", memory.Patch{Priority: new(int32(9))}, "bob"); err != nil {
			t.Fatal(err)
		}
		for _, reported := range []int{1, 0} {
			result, err := transfer.Sync(t.Context(), local, remote, transfer.SyncOptions{AgentID: "bob", Direction: direction})
			archive, _ := local.ListArchive(t.Context(), nil, 10, 0)
			if err != nil || len(result.Archived) != reported || len(archive) != 1 || archive[0].Content != "edit" {
				t.Fatalf("%s: archive %+v, result %+v, %v", direction, archive, result, err)
			}
		}
	}
}

// TestMergeUnitesLinksOfOneTitle merges two memories with one title. The id of the older one stays, on whichever side that is.
func TestMergeUnitesLinksOfOneTitle(t *testing.T) {
	t.Parallel()
	openLinked := func(id, at string) *service.Service {
		db, m, target := openDatabase(t), newMemory(id, id, at), newMemory("target-of-"+id, "text", at)
		m.Title = "title of both"
		m.CreatedAt = at
		importText(t, db, exportText(t, []memory.Memory{m, target}, memory.Link{SourceID: id, TargetID: target.ID, Relation: "supersedes"}))
		return db
	}
	for local, name := range []string{"local is older", "local is newer"} {
		sides := []*service.Service{openLinked("older", monday), openLinked("newer", friday)}
		result, err := transfer.Sync(t.Context(), sides[local], sides[1-local], transfer.SyncOptions{AgentID: "bob", Direction: transfer.SyncMerge})
		if err != nil || result.Refused != nil || result.Pushed != 2 {
			t.Errorf("%s: %+v, %v", name, result, err)
		}
		for _, db := range sides {
			links, err := db.Links(t.Context(), "older")
			if got := contents(t, db); err != nil || len(links) != 2 || got["both"] != "newer" {
				t.Errorf("%s: contents %v, links %+v, %v", name, got, links, err)
			}
		}
	}
}
