package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

// ImportRequest has memories and links with their IDs and times, as in an export.
type ImportRequest struct {
	Memories []memory.Memory
	Links    []memory.Link
	Caller   string // from the transport; may be empty
	// MergedIDs are those of earlier requests for the same export, because its links come last.
	MergedIDs map[string]string
}

// ImportResult is the result of Import.
type ImportResult struct {
	Count  int           // of stored memories
	Errors []*BatchError // one for each refused memory or link, labelled with its IDs
	// MergedIDs has the stored ID by the ID in the request, for memories that replaced one with another ID.
	MergedIDs map[string]string
	Archived  []memory.Memory // the overwritten memories, with their IDs in the archive
	WriteStatus
}

// Import stores up to MaxBulk memories in one transaction, and then the links. A memory replaces the one with its title and
// namespace, even if that is newer; the archive keeps what would be lost. A refused memory or link does not stop the others.
func (s *Service) Import(ctx context.Context, r ImportRequest) (ImportResult, error) {
	if len(r.Memories) > MaxBulk {
		return ImportResult{}, &InvalidError{fmt.Sprintf("import limited to %d memories", MaxBulk)}
	}
	agent := callerOrAnonymous(r.Caller)
	batch := memoryBatch{service: s}
	for _, m := range r.Memories {
		request := storeRequest(agent, m)
		request.isImport = true
		if err := batch.add(ctx, m.ID, request, memory.ValidateStored(m)); err != nil {
			return ImportResult{}, err
		}
	}
	var stored []memory.Memory
	var result ImportResult
	status, err := s.create(ctx, func(tx store.Tx) (_ []memory.Memory, err error) {
		now := s.clock.Now()
		result = ImportResult{MergedIDs: map[string]string{}}
		stored, result.Errors, err = batch.store(tx, func(m memory.Memory) (memory.Memory, error) { return result.importMemory(tx, m, now) })
		if err != nil {
			return nil, err
		}
		storedID := func(id string) string { return cmp.Or(result.MergedIDs[id], r.MergedIDs[id], id) }
		for _, l := range r.Links {
			err := importLink(tx, storedID(l.SourceID), storedID(l.TargetID), l.Relation, now)
			if isRefusal(err) {
				result.Errors = append(result.Errors, &BatchError{fmt.Sprintf("link from %s to %s", l.SourceID, l.TargetID), err})
			} else if err != nil {
				return nil, err
			}
		}
		return stored, nil
	})
	if err != nil {
		return ImportResult{}, fmt.Errorf("import %d memories: %w", len(r.Memories), err)
	}
	s.publishAll(EventStore, stored, agent)
	result.Count, result.WriteStatus = len(stored), status
	return result, nil
}

// importMemory stores a memory, and notes what it has replaced.
func (r *ImportResult) importMemory(tx store.Tx, m memory.Memory, now time.Time) (memory.Memory, error) {
	m = m.Normalize()
	existing, err := tx.GetByTitle(m.Title, m.Namespace)
	if err == nil && memory.IsOverwritten(existing, m) {
		existing, err = archiveOverwritten(tx, existing, now)
		r.Archived = append(r.Archived, existing)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return m, err
	}
	saved, err := tx.Import(m, now)
	switch {
	case errors.Is(err, store.ErrIDInUse):
		err = &InvalidError{"UNIQUE constraint failed: memories.id"} // the text of ai-memory 0.6.0
	case err == nil && saved.ID != m.ID:
		r.MergedIDs[m.ID] = saved.ID
	}
	return saved, err
}

// archiveOverwritten returns the memory with its ID in the archive. That is a new one, because the archive hides a memory while a live one
// has its ID.
func archiveOverwritten(tx store.Tx, m memory.Memory, now time.Time) (memory.Memory, error) {
	m.ID = memory.NewID()
	archived := memory.ArchivedMemory{Memory: m, ArchivedAt: memory.FormatTime(now), ArchiveReason: memory.ArchiveReasonForget}
	return m, tx.PutRecord(archived.Record(now.UnixNano()))
}

// importLink returns *InvalidError if the link is invalid or lacks one of its memories.
func importLink(tx store.Tx, source, target, relation string, now time.Time) error {
	if err := memory.ValidateLink(source, target, relation); err != nil {
		return invalid(err)
	}
	for _, id := range []string{source, target} {
		if _, err := getByID(id, tx.Get); errors.Is(err, store.ErrNotFound) {
			return &InvalidError{"there is no memory " + id}
		} else if err != nil {
			return err
		}
	}
	_, err := putLink(tx, source, target, relation, now)
	return err
}
