package transfer

import (
	"context"
	"errors"
	"fmt"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// SyncDirection says which of two databases changes.
type SyncDirection string

// The directions.
const (
	SyncPull  SyncDirection = "pull"  // the local database takes everything, older memories included
	SyncPush  SyncDirection = "push"  // the remote database takes everything, older memories included
	SyncMerge SyncDirection = "merge" // each gets the newer memories of the other
)

// Validate returns an error for an unknown direction.
func (d SyncDirection) Validate() error {
	if d != SyncPull && d != SyncPush && d != SyncMerge {
		return fmt.Errorf("invalid direction: %s (use pull, push, merge)", d)
	}
	return nil
}

// SyncOptions says how to sync two databases.
type SyncOptions struct {
	Direction   SyncDirection
	AgentID     string // on whose behalf memories are written
	TrustSource bool   // pulled memories keep their agent ids, as in ImportOptions
}

// SyncResult counts the memories offered to each side, including those that changed nothing.
type SyncResult struct {
	Pulled, Pushed int
	Report         // of both sides
}

// Sync copies memories between two databases. It does not copy deletions. A merge never restores a deleted memory.
// A pull or push does.
func Sync(ctx context.Context, local, remote *service.Service, o SyncOptions) (result SyncResult, err error) {
	if err := memory.ValidateAgentID(o.AgentID); err != nil {
		return result, err
	}
	// Select the memories of both sides before changing either.
	fromRemote, err := remote.Export(ctx)
	if err != nil {
		return result, err
	}
	fromLocal, err := local.Export(ctx)
	if err != nil {
		return result, err
	}
	onlyNewer := o.Direction == SyncMerge
	if o.Direction != SyncPush {
		w := syncWriter{importer: batchImporter{to: local, agentID: o.AgentID}, onlyNewer: onlyNewer, replaceAgents: !o.TrustSource}
		err := w.copy(ctx, fromRemote)
		result.Pulled = w.offered
		result.add(w.importer.report)
		if err != nil {
			return result, fmt.Errorf("pull: %w", err)
		}
		fromLocal.FollowIDs(w.importer.mergedIDs)
	}
	if o.Direction != SyncPull {
		w := syncWriter{importer: batchImporter{to: remote, agentID: o.AgentID}, onlyNewer: onlyNewer}
		err := w.copy(ctx, fromLocal)
		result.Pushed = w.offered
		result.add(w.importer.report)
		if err != nil {
			return result, fmt.Errorf("push: %w", err)
		}
	}
	return result, nil
}

// syncWriter writes the memories of one side to the other.
type syncWriter struct {
	importer      batchImporter
	onlyNewer     bool
	replaceAgents bool

	offered int
	newer   []memory.Memory // the next batch to merge
}

func (w *syncWriter) copy(ctx context.Context, export *service.Export) error {
	write := w.importer.add
	if w.onlyNewer {
		write = w.merge
	}
	err := export.EachMemory(ctx, func(m memory.Memory) error {
		w.offered++
		if w.replaceAgents {
			replaceAgent(&m, w.importer.agentID)
		}
		return write(ctx, m)
	})
	if err == nil {
		err = w.flush(ctx)
	}
	if err != nil {
		return err
	}
	isDeleted := map[string]bool{}
	for _, refused := range w.importer.report.Refused {
		isDeleted[refused.Label] = errors.Is(refused, service.ErrDeleted)
	}
	var links []memory.Link
	err = export.EachLink(ctx, func(l memory.Link) error {
		if !isDeleted[l.SourceID] && !isDeleted[l.TargetID] {
			links = append(links, l)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return w.importer.finish(ctx, links)
}

func (w *syncWriter) merge(ctx context.Context, m memory.Memory) error {
	change, err := compare(ctx, w.importer.to, m)
	if err != nil || change == unchanged {
		return err
	}
	w.newer = append(w.newer, m)
	if len(w.newer) < service.MaxPushRows {
		return nil
	}
	return w.flush(ctx)
}

func (w *syncWriter) flush(ctx context.Context) error {
	if len(w.newer) == 0 {
		return nil
	}
	result, err := w.importer.to.MergeMemories(ctx, w.newer)
	w.newer = w.newer[:0]
	w.importer.record(result)
	return err
}

type change int

const (
	unchanged change = iota
	created
	updated
)

// compare returns what a merge would do with a memory.
func compare(ctx context.Context, to *service.Service, m memory.Memory) (change, error) {
	existing, err := to.GetByFullID(ctx, m.ID)
	switch {
	case errors.Is(err, service.ErrNotFound):
		return created, nil
	case err != nil:
		return unchanged, err
	case memory.IsNewer(m, existing):
		return updated, nil
	}
	return unchanged, nil
}

// SyncPreview counts the changes to the local database (Pull) and to the remote one (Push).
type SyncPreview struct{ Pull, Push SyncChanges }

// SyncChanges counts memories by the effect of a merge, and all links of the source.
type SyncChanges struct {
	New    int `json:"new"`
	Update int `json:"update"`
	Noop   int `json:"noop"`
	Links  int `json:"links"`
}

// PreviewSync counts what Sync would change, and changes nothing.
func PreviewSync(ctx context.Context, local, remote *service.Service, d SyncDirection) (p SyncPreview, err error) {
	if d != SyncPush {
		if p.Pull, err = countChanges(ctx, remote, local); err != nil {
			return p, err
		}
	}
	if d != SyncPull {
		p.Push, err = countChanges(ctx, local, remote)
	}
	return p, err
}

func countChanges(ctx context.Context, from, to *service.Service) (counts SyncChanges, err error) {
	export, err := from.Export(ctx)
	if err != nil {
		return counts, err
	}
	err = export.EachMemory(ctx, func(m memory.Memory) error {
		change, err := compare(ctx, to, m)
		switch {
		case err != nil:
			return err
		case change == created:
			counts.New++
		case change == updated:
			counts.Update++
		default:
			counts.Noop++
		}
		return nil
	})
	if err != nil {
		return counts, err
	}
	err = export.EachLink(ctx, func(memory.Link) error { counts.Links++; return nil })
	return counts, err
}
