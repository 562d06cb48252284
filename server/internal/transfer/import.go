package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// ImportOptions says who imports.
type ImportOptions struct {
	AgentID string
	// TrustSource keeps the agent ids of the export. Otherwise AgentID replaces them, and the original id moves to
	// the metadata key imported_from_agent_id.
	TrustSource bool
}

// ImportResult counts imported memories.
type ImportResult struct {
	Imported  int
	Restamped int // memories whose agent id was replaced
	Report
}

// Import imports what WriteExport wrote. A malformed export is an error, and nothing of it is imported. Memories and
// links that break a rule are listed in the result.
func Import(ctx context.Context, to *service.Service, from io.Reader, o ImportOptions) (result ImportResult, err error) {
	if err := memory.ValidateAgentID(o.AgentID); err != nil {
		return result, err
	}
	input, err := newRewindableInput(from)
	if err != nil {
		return result, fmt.Errorf("reading the export: %w", err)
	}
	defer func() { err = errors.Join(err, input.Close()) }()
	// The first pass only checks the syntax.
	if _, err := readExport(input, func(memory.Memory) error { return ctx.Err() }); err != nil {
		return result, err
	}
	if err := input.rewind(); err != nil {
		return result, fmt.Errorf("reading the export: %w", err)
	}
	importer := batchImporter{to: to, agentID: o.AgentID}
	links, err := readExport(input, func(m memory.Memory) error {
		if !o.TrustSource && replaceAgent(&m, o.AgentID) {
			result.Restamped++
		}
		return importer.add(ctx, m)
	})
	if err == nil {
		err = importer.finish(ctx, links.valid)
	}
	result.Imported = importer.imported
	result.Report = importer.report
	result.add(Report{Refused: links.malformed})
	return result, err
}

// replaceAgent attributes a memory to an agent and reports whether it belonged to another. It leaves invalid
// metadata unchanged, which the import rejects later.
func replaceAgent(m *memory.Memory, agentID string) bool {
	previous := m.AgentID()
	keys := map[string]json.RawMessage{}
	if previous == agentID || json.Unmarshal(m.Metadata, &keys) != nil || keys == nil {
		return false
	}
	quoted := func(s string) json.RawMessage {
		text, _ := json.Marshal(s) // cannot fail for a string
		return text
	}
	keys["agent_id"] = quoted(agentID)
	if previous != "" {
		keys[memory.KeyImportedFrom] = quoted(previous)
	}
	metadata, err := json.Marshal(keys)
	if err != nil {
		return false
	}
	m.Metadata = metadata
	return previous != ""
}
