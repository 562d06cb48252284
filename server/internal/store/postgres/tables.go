package postgres

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
)

// table describes one of the tables that hold items.
type table struct {
	name  string
	query string // selects the columns that scan reads
	scan  func(pgx.Rows) (row, error)
	byKey string // condition with the parameters keyArgs
	order string // by the key
	after string // condition for the keys after the parameters keyArgs
	// columns and values are those of an insert.
	columns []string
	values  func(row) ([]any, error)
}

const (
	itemColumns = "life, details, origin_epoch, origin_seq, seq, title, namespace, id"

	selectMemory = "SELECT " + itemColumns + `, tier, content, tags, priority, confidence, source, access_count, created_at, updated_at,
		last_accessed_at, expires_at, metadata, row_number FROM memories`

	// byTitle uses the index of titles, which has only their first characters and a hash: see the migration. The empty text keeps
	// the server from using the index of namespaces, which it prefers for small tables.
	byTitle = ` WHERE left(title, 512) = left($1, 512)
		AND hashtextextended(title, hashtextextended(namespace, 0)) = hashtextextended($1, hashtextextended($2, 0))
		AND title = $1 AND namespace || '' = $2`
	titleOrder = "left(title, 512), title, namespace"
	afterTitle = "(" + titleOrder + ") > (left($1, 512), $1, $2)"
	sameTitle  = `left(memories.title, 512) = left(other.title, 512)
		AND memories.title = other.title AND memories.namespace = other.namespace`
)

func memories() table {
	return table{"memories", selectMemory, scanMemory, byTitle, titleOrder, afterTitle, memoryColumns(), memoryValues}
}

func deletions() table {
	return table{
		"deletions", "SELECT " + itemColumns + " FROM deletions", scanDeletion, byTitle, titleOrder, afterTitle, deletionColumns(), deletionValues,
	}
}

func records() table {
	return table{
		"records", selectRecord, scanRecord, " WHERE kind = $1 AND key = $2", "kind, key", "(kind, key) > ($1, $2)", recordColumns(), recordValues,
	}
}

const selectRecord = "SELECT life, details, origin_epoch, origin_seq, seq, kind, key, deleted, value FROM records"

// tables returns all tables of items.
func tables() []table { return []table{memories(), deletions(), records()} }

// tableOf returns the table for an item that was used.
func tableOf(i merge.Item) table {
	switch {
	case i.Kind != "":
		return records()
	case i.Memory != nil:
		return memories()
	default:
		return deletions()
	}
}

// keyArgs returns the columns of a key in the order of the table's index.
func (t table) keyArgs(key merge.Key) []any {
	if t.name == "records" {
		return []any{string(key.Kind), key.Name}
	}
	return []any{key.Name, key.Namespace}
}

func (t table) insert() string {
	parameters := make([]string, len(t.columns))
	for i := range parameters {
		parameters[i] = fmt.Sprint("$", i+1)
	}
	return "INSERT INTO " + t.name + " (" + strings.Join(t.columns, ", ") + ") VALUES (" + strings.Join(parameters, ", ") + ")"
}

// itemScan receives the columns that all items share.
type itemScan struct {
	row
	details *string
	epoch   int64
}

func (s *itemScan) targets() []any {
	return append(make([]any, 0, 24), &s.Life, &s.details, &s.epoch, &s.Origin.Seq, &s.seq, &s.Name, &s.Namespace, &s.ID)
}

func (s *itemScan) finish() error {
	s.Origin.Epoch = uint64(s.epoch) //nolint:gosec // stored so
	s.Name, s.Namespace, s.ID = decodeText(s.Name), decodeText(s.Namespace), decodeText(s.ID)
	if s.details == nil {
		return nil
	}
	if err := json.Unmarshal([]byte(decodeText(*s.details)), &s.Details); err != nil {
		return fmt.Errorf("invalid details of item %d: %w", s.seq, err)
	}
	return nil
}

func scanDeletion(rows pgx.Rows) (row, error) {
	var s itemScan
	if err := rows.Scan(s.targets()...); err != nil {
		return row{}, err
	}
	err := s.finish()
	return s.row, err
}

func scanMemory(rows pgx.Rows) (row, error) {
	var s itemScan
	m := &memory.Memory{}
	var tier, metadata string
	err := rows.Scan(append(s.targets(), &tier, &m.Content, &m.Tags, &m.Priority, &m.Confidence, &m.Source, &m.AccessCount,
		&m.CreatedAt, &m.UpdatedAt, &m.LastAccessedAt, &m.ExpiresAt, &metadata, &s.number)...)
	if err == nil {
		err = s.finish()
	}
	if err != nil {
		return row{}, err
	}
	m.Title, m.Namespace, m.ID, m.Tier = s.Name, s.Namespace, s.ID, memory.Tier(tier)
	m.Content, m.Source, m.Metadata = decodeText(m.Content), decodeText(m.Source), json.RawMessage(decodeText(metadata))
	for i, tag := range m.Tags {
		m.Tags[i] = decodeText(tag)
	}
	s.Memory = m
	return s.row, nil
}

func scanRecord(rows pgx.Rows) (row, error) {
	var s itemScan
	record := &memory.Record{}
	var kind, value string
	err := rows.Scan(&s.Life, &s.details, &s.epoch, &s.Origin.Seq, &s.seq, &kind, &s.Name, &record.Deleted, &value)
	if err == nil {
		err = s.finish()
	}
	record.Kind, record.Key, record.Timestamp = memory.RecordKind(kind), s.Name, s.Life
	if !record.Deleted {
		record.Value = json.RawMessage(decodeText(value))
	}
	s.Kind, s.Record = record.Kind, record
	return s.row, err
}
