package service

import (
	"context"
	"errors"
	"fmt"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

// Limits of the sync routes, in rows.
const (
	MaxPushRows       = 1000
	DefaultSinceLimit = 500
	MaxSinceLimit     = 10_000
)

// PushRequest has changes of a server that does not take part in replication, such as ai-memory 0.6.0.
type PushRequest struct {
	Sender   string
	Caller   string // from the transport; may be empty
	Memories []memory.Memory
	Deleted  []string // ids
	Links    []memory.Record
	DryRun   bool
}

// PushResult is the result of SyncPush.
type PushResult struct {
	Applied   int
	Noop      int // valid changes of a dry run
	Skipped   int
	Receiver  string            // the agent ID of the caller
	SyncClock map[string]string // latest updated_at by sender
	IDs       []string          // of the stored memories, deletions and links
}

// SyncPush merges changes from another server. They are durable when it returns.
func (s *Service) SyncPush(ctx context.Context, r PushRequest) (PushResult, error) {
	if err := memory.ValidateAgentID(r.Sender); err != nil {
		return PushResult{}, invalidParameter("sender_agent_id", err)
	}
	if len(r.Memories) > MaxPushRows {
		return PushResult{}, &InvalidError{fmt.Sprintf("sync_push limited to %d memories per request", MaxPushRows)}
	}
	if len(r.Deleted) > MaxPushRows {
		return PushResult{}, &InvalidError{fmt.Sprintf("sync_push limited to %d deletions per request", MaxPushRows)}
	}
	if len(r.Links) > MaxPushRows {
		return PushResult{}, &InvalidError{fmt.Sprintf("sync_push limited to %d links per request", MaxPushRows)}
	}
	receiver := r.Caller
	if receiver == "" {
		receiver = anonymousAgent()
	}
	if err := memory.ValidateAgentID(receiver); err != nil {
		return PushResult{}, invalidParameter("x-agent-id", err)
	}
	result := PushResult{Receiver: receiver, IDs: []string{}}
	var err error
	if r.DryRun {
		result.Noop = len(r.Deleted)
		for _, m := range r.Memories {
			if memory.ValidateStored(m) == nil {
				result.Noop++
			} else {
				result.Skipped++
			}
		}
	} else {
		err = s.applyPush(ctx, r, &result)
	}
	if err == nil {
		result.SyncClock, err = s.store.SyncClock(ctx, receiver)
	}
	if err != nil {
		return PushResult{}, fmt.Errorf("sync push: %w", err)
	}
	return result, nil
}

func (s *Service) applyPush(ctx context.Context, r PushRequest, result *PushResult) error {
	merged, err := s.mergeLegacy(ctx, r.Memories, r.Deleted, false)
	if err != nil {
		return err
	}
	links, err := s.mergeLinks(ctx, r.Links)
	if err != nil {
		return err
	}
	merged = append(merged, links...)
	latest := ""
	for i, m := range merged {
		if m.err != nil {
			result.Skipped++
			s.logger.Debug("service: pushed change refused", "id", m.id, "error", m.err)
			continue
		}
		result.Applied++
		result.IDs = append(result.IDs, m.id)
		if i < len(r.Memories) {
			latest = max(latest, r.Memories[i].UpdatedAt)
		}
	}
	if latest != "" {
		if err := s.store.UpdateSyncClock(ctx, result.Receiver, r.Sender, latest); err != nil {
			return fmt.Errorf("update the sync clock of %s: %w", r.Sender, err)
		}
	}
	return nil
}

// mergedChange is the result of merging a memory or a deletion.
type mergedChange struct {
	id       string // here
	formerID string // of the memory that had the title before, if any
	changed  bool
	err      error           // why it was refused, or nil
	archived []memory.Memory // the memory that it has overwritten, if any
}

// mergeLegacy merges memories without replication state, and deletes others, in one transaction. It returns a result for
// each memory and then for each deleted id. It can archive the versions that it overwrites.
func (s *Service) mergeLegacy(
	ctx context.Context, memories []memory.Memory, deleted []string, archives bool,
) (merged []mergedChange, err error) {
	err = s.writeAsync(ctx, func(tx store.Tx) error {
		merged = nil
		for _, m := range memories {
			result := mergedChange{id: m.ID, err: memory.ValidateStored(m)}
			if result.err == nil {
				old, err := tx.GetByTitle(m.Title, m.Namespace)
				if err != nil && !errors.Is(err, store.ErrNotFound) {
					return err
				}
				now, err := tx.MergeLegacy(m)
				if err != nil && !errors.Is(err, store.ErrDeleted) && !errors.Is(err, store.ErrIDInUse) {
					return err
				}
				if at, err := memory.ParseTime(m.UpdatedAt); err == nil {
					s.clock.Observe(at) // so that later writes of this node are newer
				}
				result = mergedChange{id: now.ID, formerID: old.ID, changed: err == nil && !memory.Equal(old, now), err: err}
				if archives && result.changed && old.ID != "" && memory.IsOverwritten(old, now) {
					if old, err = archiveOverwritten(tx, old, s.clock.Now()); err != nil {
						return err
					}
					result.archived = []memory.Memory{old}
				}
			}
			merged = append(merged, result)
		}
		for _, id := range deleted {
			if err := memory.ValidateID(id); err != nil {
				merged = append(merged, mergedChange{id: id, err: err})
				continue
			}
			if m, err := getByID(id, tx.Get); err == nil {
				if _, err = tx.Delete(m.ID, s.clock.Now()); err != nil {
					return err
				}
			} else if !errors.Is(err, store.ErrNotFound) {
				return err
			}
			merged = append(merged, mergedChange{id: id})
		}
		return nil
	})
	return merged, err
}

// mergeLinks stores the links that this node lacks. It returns a result for each.
func (s *Service) mergeLinks(ctx context.Context, links []memory.Record) (merged []mergedChange, err error) {
	if len(links) == 0 {
		return nil, nil
	}
	err = s.writeAsync(ctx, func(tx store.Tx) error {
		merged = nil
		for _, r := range links {
			_, _, invalid := r.Validate()
			if merged = append(merged, mergedChange{id: r.ID(), err: invalid}); invalid != nil {
				continue
			}
			_, err := tx.Record(r.Kind, r.Key)
			if errors.Is(err, store.ErrNotFound) {
				r.Timestamp = min(r.Timestamp, s.clock.Now().UnixNano()) // so that later changes win
				err = tx.PutRecord(r)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return merged, err
}

// MergeLegacy merges memories of a server that does not take part in replication. It returns how many of them changed
// something, and how many were refused. Those that were deleted here do not count.
func (s *Service) MergeLegacy(ctx context.Context, memories []memory.Memory) (changed, refused int, err error) {
	merged, err := s.mergeLegacy(ctx, memories, nil, false)
	for _, m := range merged {
		switch {
		case m.changed:
			changed++
		case m.err != nil && !errors.Is(m.err, store.ErrDeleted):
			refused++
		}
	}
	return changed, refused, err
}

// ErrDeleted means that a merge has not taken a memory, because it was deleted here.
var ErrDeleted = store.ErrDeleted

// MergeMemories merges memories of another database in one transaction. The newer version of a memory wins, and memories
// that were deleted here stay deleted. Their error is ErrDeleted. The result has only Errors, Archived and MergedIDs.
// Two memories with one title get one ID, so MergedIDs may also have the former ID of a memory here.
func (s *Service) MergeMemories(ctx context.Context, memories []memory.Memory) (result ImportResult, err error) {
	merged, err := s.mergeLegacy(ctx, memories, nil, true)
	if err != nil {
		return result, fmt.Errorf("merge %d memories: %w", len(memories), err)
	}
	result.MergedIDs = map[string]string{}
	for i, m := range merged {
		if m.err != nil {
			result.Errors = append(result.Errors, &BatchError{m.id, m.err})
			continue
		}
		for _, id := range []string{memories[i].ID, m.formerID} {
			if id != "" && id != m.id {
				result.MergedIDs[id] = m.id
			}
		}
		result.Archived = append(result.Archived, m.archived...)
	}
	return result, nil
}

// SinceQuery selects rows that changed after a time.
type SinceQuery struct {
	After  string // RFC 3339; empty selects all
	Limit  int    // at most MaxSinceLimit
	Peer   string // the requesting agent, whose progress is recorded if the ID is valid
	Caller string // from the transport; an invalid one counts as none
}

// SyncSince returns rows by updated_at for legacy servers, and the limit that it applied.
func (s *Service) SyncSince(ctx context.Context, q SinceQuery) ([]memory.Memory, int, error) {
	if q.After != "" {
		if _, err := memory.ParseTime(q.After); err != nil {
			return nil, 0, &InvalidError{"invalid `since` parameter — expected RFC 3339 timestamp"}
		}
	}
	limit := min(q.Limit, MaxSinceLimit)
	rows, err := s.store.UpdatedSince(ctx, q.After, limit)
	if err == nil && len(rows) > 0 && memory.ValidateAgentID(q.Peer) == nil {
		err = s.store.UpdateSyncClock(ctx, callerOrAnonymous(q.Caller), q.Peer, rows[len(rows)-1].UpdatedAt)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("sync since: %w", err)
	}
	return rows, limit, nil
}
