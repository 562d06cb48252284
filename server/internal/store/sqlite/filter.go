package sqlite

import (
	"encoding/json"
	"fmt"
	"strings"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/fulltext"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/search"
)

// unexpired selects memories whose expiry is not before a time in Unix nanoseconds.
const unexpired = "(expires_ns IS NULL OR expires_ns >= ?)"

// unexpiredByIndex selects the same without reading the row of each memory, but it first collects all expired ones.
const unexpiredByIndex = "rowid NOT IN (SELECT rowid FROM memories WHERE expires_ns < ?)"

// filter is an SQL condition on memories.
type filter struct {
	conditions []string
	args       []any
}

func (f *filter) add(condition string, args ...any) {
	f.conditions, f.args = append(f.conditions, condition), append(f.args, args...)
}

func (f *filter) String() string {
	if len(f.conditions) == 0 {
		return "1"
	}
	return strings.Join(f.conditions, " AND ")
}

// selectQuery adds a filter and an order to a statement.
func selectQuery(statement, order string, s store.Filter) (query string, args []any) {
	f := &filter{}
	if s.Namespace != nil {
		f.add("namespace = ?", *s.Namespace)
	}
	if s.Tier != nil {
		f.add("tier = ?", string(*s.Tier))
	}
	if s.ExpiredBefore != nil {
		f.add("expires_ns < ?", *s.ExpiredBefore)
	}
	if s.LiveAt != nil {
		f.add(unexpired, *s.LiveAt)
	}
	if s.Text != nil {
		if terms := fulltext.ParseQuery(*s.Text); len(terms) == 0 { // FTS5 rejects an empty expression
			f.add("0")
		} else {
			f.add("rowid IN (SELECT rowid FROM memories_fts WHERE memories_fts MATCH ?)", fulltext.MatchAny(terms))
		}
	}
	query = statement + " WHERE " + f.String() + " ORDER BY " + order
	if s.Limit > 0 {
		return query + " LIMIT ? + 0", append(f.args, s.Limit)
	}
	return query, f.args
}

// newFilter selects the memories of a query that are unexpired at a time in Unix nanoseconds.
func newFilter(q store.Query, now int64) *filter { return newFilterWith(unexpired, q, now) }

// newFilterWith is newFilter with one of the conditions for unexpired memories.
func newFilterWith(live string, q store.Query, now int64) *filter {
	f := &filter{}
	f.add(live, now)
	if q.Namespace != nil {
		f.add("namespace = ?", *q.Namespace)
	}
	if q.Tier != nil {
		f.add("tier = ?", string(*q.Tier))
	}
	if q.MinPriority != nil {
		f.add("priority >= ?", int64(*q.MinPriority))
	}
	f.addCreated(">=", q.Since)
	f.addCreated("<=", q.Until)
	if q.Tag != nil {
		f.addTags(*q.Tag)
	}
	if q.AgentID != nil {
		f.add("json_extract(metadata, '$.agent_id') = ?", *q.AgentID)
	}
	return f
}

// newSearchFilter works like newFilter, but a recall also selects the ancestors of the namespace.
func newSearchFilter(q store.SearchQuery, now int64) *filter {
	if !q.Recall || q.Namespace == nil {
		return newFilter(q.Query, now)
	}
	names := search.Namespaces(q)
	q.Namespace = nil
	f := newFilter(q.Query, now)
	f.add("namespace IN (SELECT value FROM json_each(?))", jsonList(names))
	return f
}

// addCreated compares created_at with a limit: as times if both are valid, else as texts.
func (f *filter) addCreated(operator string, limit *string) {
	if limit == nil {
		return
	}
	at, err := memory.ParseTime(*limit)
	if err != nil {
		f.add("created_at "+operator+" ?", *limit)
		return
	}
	f.add(fmt.Sprintf("coalesce(instant(created_at) %[1]s ?, created_at %[1]s ?)", operator), at.Format(sortableTime), *limit)
}

// addTags selects memories that have a tag, or all tags of a comma-separated list.
func (f *filter) addTags(tags string) {
	const hasTag = "EXISTS (SELECT 1 FROM json_each(memories.tags) WHERE value = ?)"
	var list []string
	for tag := range strings.SplitSeq(tags, ",") {
		if tag = strings.TrimSpace(tag); tag != "" {
			list = append(list, tag)
		}
	}
	if !strings.Contains(tags, ",") || len(list) == 0 || len(list) > memory.MaxTags {
		f.add(hasTag, tags)
		return
	}
	const hasAll = "NOT EXISTS (SELECT 1 FROM json_each(?) AS wanted WHERE wanted.value NOT IN (SELECT value FROM json_each(memories.tags)))"
	f.add("("+hasTag+" OR "+hasAll+")", tags, jsonList(list)) // a single tag may contain a comma
}

// jsonList encodes texts as a JSON array, for instance as one parameter for json_each.
func jsonList(texts []string) string {
	if len(texts) == 0 {
		return "[]"
	}
	text, _ := json.Marshal(texts) // strings never fail
	return string(text)
}

// sortableTime formats UTC times so that their texts sort by time.
const sortableTime = "2006-01-02T15:04:05.000000000"

// addFunctions defines the SQL function instant(text). It converts an RFC 3339 time to sortableTime, and
// any other text to NULL.
func addFunctions(conn *sqlite.Conn) error {
	err := conn.CreateFunction("instant", &sqlite.FunctionImpl{
		NArgs: 1, Deterministic: true, AllowIndirect: true,
		Scalar: func(_ sqlite.Context, args []sqlite.Value) (sqlite.Value, error) {
			at, err := memory.ParseTime(args[0].Text())
			if err != nil {
				return sqlite.Value{}, nil //nolint:nilerr // NULL reports it
			}
			return sqlite.TextValue(at.Format(sortableTime)), nil
		},
	})
	if err != nil {
		return fmt.Errorf("defining instant(): %w", err)
	}
	return nil
}
