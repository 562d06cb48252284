package transfer

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// batchImporter imports memories in atomic batches, and then the links between them.
type batchImporter struct {
	to      *service.Service
	agentID string

	batch     []memory.Memory
	imported  int
	mergedIDs map[string]string // see service.ImportResult
	report    Report
}

func (b *batchImporter) add(ctx context.Context, m memory.Memory) error {
	b.batch = append(b.batch, m)
	if len(b.batch) < service.MaxBulk {
		return nil
	}
	return b.flush(ctx)
}

func (b *batchImporter) flush(ctx context.Context) error {
	if len(b.batch) == 0 {
		return nil
	}
	result, err := b.to.Import(ctx, service.ImportRequest{Memories: b.batch, Caller: b.agentID})
	if err != nil && b.imported > 0 {
		return fmt.Errorf("the import stopped after %d memories: %w", b.imported, err)
	} else if err != nil {
		return err
	}
	b.batch = b.batch[:0]
	b.record(result)
	return nil
}

// record adds the result of a batch to those of the earlier ones.
func (b *batchImporter) record(result service.ImportResult) {
	b.imported += result.Count
	b.report.add(Report{Refused: result.Errors, Archived: result.Archived})
	if b.mergedIDs == nil {
		b.mergedIDs = map[string]string{}
	}
	maps.Copy(b.mergedIDs, result.MergedIDs)
}

// finish imports the last batch and the links.
func (b *batchImporter) finish(ctx context.Context, links []memory.Link) error {
	if err := b.flush(ctx); err != nil {
		return err
	}
	for chunk := range slices.Chunk(links, service.MaxBulk) {
		result, err := b.to.Import(ctx, service.ImportRequest{Links: chunk, Caller: b.agentID, MergedIDs: b.mergedIDs})
		if err != nil {
			return fmt.Errorf("imported %d memories, but not all links between them: %w", b.imported, err)
		}
		b.report.add(Report{Refused: result.Errors})
	}
	return nil
}
