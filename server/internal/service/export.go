package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

const exportPageSize = 200

// Export reads all unexpired memories page by page. A memory that changes during the export is exported in its new state;
// one that is deleted may be missing.
type Export struct {
	At       time.Time
	service  *Service
	ids      []string // by created_at
	exported map[string]bool
}

// Export starts an export. Without a reliable clock, it includes expired memories, so that a backup misses nothing.
func (s *Service) Export(ctx context.Context) (*Export, error) {
	now := s.clock.Wall()
	omitExpired, err := s.mayRemoveByAge(ctx)
	if err != nil {
		return nil, fmt.Errorf("export: %w", err)
	}
	var filter store.Filter
	if omitExpired {
		filter.LiveAt = new(now.UnixNano())
	}
	ids, err := s.store.IDs(ctx, filter)
	if err != nil {
		return nil, fmt.Errorf("export: %w", err)
	}
	return &Export{At: now, service: s, ids: ids, exported: make(map[string]bool, len(ids))}, nil
}

// FollowIDs keeps memories in the export that have got another ID since its start. The map has the new IDs by the former ones.
func (e *Export) FollowIDs(newIDs map[string]string) {
	for i, id := range e.ids {
		e.ids[i] = cmp.Or(newIDs[id], id)
	}
}

// EachMemory calls yield for each memory, by created_at, until it returns an error.
func (e *Export) EachMemory(ctx context.Context, yield func(memory.Memory) error) error {
	for page := range slices.Chunk(e.ids, exportPageSize) {
		memories, err := e.service.store.GetMany(ctx, page)
		if err != nil {
			return fmt.Errorf("export memories: %w", err)
		}
		for _, m := range memories {
			if err := yield(m); err != nil {
				return err
			}
			e.exported[m.ID] = true
		}
	}
	return nil
}

// EachLink calls yield for each link between memories that EachMemory exported, until it returns an error.
func (e *Export) EachLink(ctx context.Context, yield func(memory.Link) error) error {
	if some, err := e.service.store.LookUpRecords(ctx, memory.KindLink); err != nil || !some {
		return err
	}
	for page := range slices.Chunk(e.ids, exportPageSize) {
		links, err := e.service.store.LinksFrom(ctx, page)
		if err != nil {
			return fmt.Errorf("export links: %w", err)
		}
		for _, l := range links {
			if !e.exported[l.SourceID] || !e.exported[l.TargetID] {
				continue
			}
			if err := yield(l); err != nil {
				return err
			}
		}
	}
	return nil
}
