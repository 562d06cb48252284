package postgres

import (
	"encoding/json"
	"fmt"
	"strings"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
)

// row is an item as it is stored.
type row struct {
	merge.Item
	seq    int64
	number int64 // row_number of a memory
	change int   // index in tx.changes plus 1; 0 if the transaction has not changed the item
}

// sortableTime formats UTC times so that their texts sort by time.
const sortableTime = "2006-01-02T15:04:05.000000000"

// memoryColumns returns the columns of the table memories in the order of memoryValues.
func memoryColumns() []string {
	return []string{
		"title", "namespace", "id", "life", "details", "origin_epoch", "origin_seq", "seq", "tier", "content", "tags", "priority",
		"confidence", "source", "access_count", "created_at", "updated_at", "last_accessed_at", "expires_at", "metadata",
		"row_number", "updated_ns", "expires_ns", "created_instant", "agent_id", "scope", "words",
	}
}

func memoryValues(r row) ([]any, error) {
	m := r.Memory
	values, err := itemValues(r)
	if err != nil {
		return nil, err
	}
	agentID, scope := lookupKeys(m.Metadata)
	return append(values, r.seq, string(m.Tier), encodeText(m.Content), encodeTexts(m.Tags), m.Priority, m.Confidence, encodeText(m.Source),
		m.AccessCount, m.CreatedAt, m.UpdatedAt, m.LastAccessedAt, m.ExpiresAt, encodeText(string(m.Metadata)),
		r.number, memory.UnixNanos(m.UpdatedAt), optionalNanos(m.ExpiresAt), instant(m.CreatedAt), agentID, scope, words(*m)), nil
}

// itemValues returns title, namespace, id, life, details, origin_epoch and origin_seq.
func itemValues(r row) ([]any, error) {
	details, err := detailsValue(r)
	return append(make([]any, 0, 32), encodeText(r.Name), encodeText(r.Namespace), encodeText(r.ID), r.Life, details,
		int64(r.Origin.Epoch), r.Origin.Seq), err //nolint:gosec // any bits
}

func detailsValue(r row) (details any, err error) {
	if r.Details != nil {
		text, err := memory.EncodeJSON(r.Details)
		if err != nil {
			return nil, fmt.Errorf("encoding the details of %q: %w", r.Name, err)
		}
		details = encodeText(string(text))
	}
	return details, nil
}

// deletionColumns returns the columns of the table deletions in the order of deletionValues.
func deletionColumns() []string {
	return []string{"title", "namespace", "id", "life", "details", "origin_epoch", "origin_seq", "seq", "version"}
}

func deletionValues(r row) ([]any, error) {
	values, err := itemValues(r)
	return append(values, r.seq, r.Version()), err
}

// recordColumns returns the columns of the table records in the order of recordValues.
func recordColumns() []string {
	return []string{"kind", "key", "life", "origin_epoch", "origin_seq", "seq", "deleted", "value", "ref", "ref2", "details"}
}

func recordValues(r row) ([]any, error) {
	details, err := detailsValue(r)
	if err != nil {
		return nil, err
	}
	record, refs, err := r.Record.Validate() // it is valid; this returns its lookup keys
	return []any{
		string(r.Kind), encodeText(r.Name), r.Life, int64(r.Origin.Epoch), r.Origin.Seq, r.seq, record.Deleted, //nolint:gosec // any bits
		encodeText(string(record.Value)), encodeText(refs[0]), encodeText(refs[1]), details,
	}, err
}

// lookupKeys returns metadata.agent_id and metadata.scope, or nil for what is no text.
func lookupKeys(metadata json.RawMessage) (agentID, scope *string) {
	text := string(metadata)
	if !strings.Contains(text, memory.KeyAgentID) && !strings.Contains(text, memory.KeyScope) {
		return nil, nil
	}
	var fields map[string]json.RawMessage // a struct would ignore the case of the keys
	if json.Unmarshal(metadata, &fields) != nil {
		return nil, nil
	}
	get := func(key string) *string {
		var value *string
		if json.Unmarshal(fields[key], &value) != nil || value == nil {
			return nil
		}
		encoded := encodeText(*value)
		return &encoded
	}
	return get(memory.KeyAgentID), get(memory.KeyScope)
}

func instant(text string) *string {
	at, err := memory.ParseTime(text)
	if err != nil {
		return nil
	}
	sortable := at.Format(sortableTime)
	return &sortable
}

func optionalNanos(text *string) *int64 {
	if text == nil {
		return nil
	}
	nanos := memory.UnixNanos(*text)
	return &nanos
}
