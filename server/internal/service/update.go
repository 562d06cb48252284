package service

import (
	"context"
	"fmt"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/store"
)

// Update changes the memory with an ID or a unique prefix of one. It returns *InvalidError,
// ErrNotFound, *AmbiguousPrefixError, *TitleInUseError or *DeniedError. An invalid caller counts as
// none, because clients of 0.6.0 may send any text.
func (s *Service) Update(ctx context.Context, idOrPrefix string, p memory.Patch, caller string) (WriteResult, error) {
	if err := memory.ValidateID(idOrPrefix); err != nil {
		return WriteResult{}, invalid(err)
	}
	if err := p.Validate(); err != nil {
		return WriteResult{}, invalid(err)
	}
	agent := callerOrAnonymous(caller)
	if agent != caller {
		caller = ""
	}
	governed, err := s.hasPolicies(ctx)
	if err != nil {
		return WriteResult{}, err
	}
	if governed {
		pending, err := s.authorizeUpdate(ctx, idOrPrefix, p, agent)
		if err != nil || pending != nil {
			return WriteResult{Pending: pending}, err
		}
	}
	now, copyID := s.clock.Now(), memory.NewID()
	var old, updated memory.Memory
	status, err := s.write(ctx, func(tx store.Tx) (err error) {
		old, updated, err = s.update(tx, idOrPrefix, p, agent, copyID, now)
		return err
	})
	if err == nil && updated.ID == copyID {
		status, err = s.finishMove(ctx, &updated, old.ID, now, status)
	}
	if err != nil {
		return WriteResult{}, fmt.Errorf("update %s: %w", idOrPrefix, err)
	}
	s.publish(status, EventUpdate, updated, caller)
	return WriteResult{Memory: updated, WriteStatus: status}, nil
}

// update returns the states before and after an update. If the memory gets another title or namespace and other nodes must
// have it, the new state is a copy, and the old one is still there.
func (s *Service) update(
	tx store.Tx, idOrPrefix string, p memory.Patch, agent, copyID string, now time.Time,
) (old, updated memory.Memory, err error) {
	if old, err = tx.Get(idOrPrefix); err != nil {
		return old, old, err
	}
	if err := s.authorizeInTx(tx, updateRequest(agent, old)); err != nil {
		return old, old, err
	}
	if p.Namespace != nil {
		if err := checkReserved(storeRequest(agent, memory.Memory{Namespace: *p.Namespace})); err != nil {
			return old, old, err
		}
	}
	if p.Metadata != nil {
		p.Metadata = memory.PreserveGrants(old, p.Metadata)
	}
	after := memory.Update(old, p, now)
	if s.needsCopies() && (after.Title != old.Title || after.Namespace != old.Namespace) {
		updated, err = tx.Copy(old.ID, copyID, p, now)
	} else {
		updated, err = tx.Update(old.ID, p, now)
	}
	return old, updated, err
}

// needsCopies reports whether a write must reach other nodes before it is acknowledged.
func (s *Service) needsCopies() bool { return s.replication != nil && s.replication.Needed() > 1 }

// finishMove deletes a memory and gives its id to the copy that enough nodes have now. Until then the memory must stay,
// because another node may have given the new title to another memory.
func (s *Service) finishMove(ctx context.Context, copied *memory.Memory, id string, began time.Time, status WriteStatus) (WriteStatus, error) {
	copyID := copied.ID
	copiedAt := copied.UpdatedAt
	if !status.QuorumMet() {
		copied.ID = id
		return status, nil
	}
	nodes := len(s.replication.Status().Peers) + 1
	rename := &merge.Rename{ID: id, CopyID: copyID, Quorum: merge.QuorumOf(s.replication.Needed(), nodes), Began: began.UnixNano()}
	status, err := s.write(ctx, func(tx store.Tx) (err error) {
		*copied, err = tx.Move(rename, s.clock.Now())
		return err
	})
	if err == nil && status.isUndone() {
		copied.ID = id
		err = s.writeAsync(ctx, func(tx store.Tx) error {
			current, err := tx.Get(copyID)
			if err == nil && current.UpdatedAt == copiedAt { // otherwise it may have an acknowledged update of another client
				_, err = tx.Delete(copyID, s.clock.Now())
			}
			return err
		})
	}
	return status, err
}

// authorizeUpdate checks an update as a store of the new state. A change of namespace is also a
// deletion in the old one. An update that moves or renames the memory cannot be queued.
func (s *Service) authorizeUpdate(
	ctx context.Context, idOrPrefix string, p memory.Patch, agent string,
) (*PendingApproval, error) {
	current, err := s.store.Get(ctx, idOrPrefix)
	if err != nil {
		return nil, fmt.Errorf("update %s: %w", idOrPrefix, err)
	}
	if p.Metadata != nil {
		p.Metadata = memory.PreserveGrants(current, p.Metadata)
	}
	request := updateRequest(agent, memory.Update(current, p, s.clock.Now()))
	if request.memory.Namespace == current.Namespace && request.memory.Title == current.Title {
		return s.authorizeOrQueue(ctx, request)
	}
	requests := []actionRequest{request}
	if request.memory.Namespace != current.Namespace {
		requests = append(requests, deleteRequest(agent, current))
	}
	return nil, s.authorizeNow(ctx, "a change of title or namespace", requests...)
}
