package redisfeed

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"unicode/utf8"

	"chaosctl/cluster/feed"
	"chaosctl/internal/network/protocol"
)

// The columns that are no fields of a hash.
const (
	databaseColumn = "database"
	keyColumn      = "key"
	memberColumn   = "member"
	valueColumn    = "value"
	scoreColumn    = "score"
)

// content is the value of a key. Its zero value stands for a key that is missing or expires.
type content struct {
	columns map[string]string   // They are one row: a string, or the named fields of a hash.
	members map[memberID]member // Each is a row.
}

// memberID does not depend on a position, so a pop from a list changes one row. Equal members of a list are numbered from 0.
type memberID struct {
	name string
	copy int
}

type member struct {
	value string
	score string // It is empty outside a sorted set.
}

func (c content) isEmpty() bool { return len(c.columns) == 0 && len(c.members) == 0 }

func (c content) size() (size int) {
	for name, value := range c.columns {
		size += len(name) + len(value)
	}
	for _, m := range c.members {
		size += len(m.value)
	}
	return size
}

func tableOf(role, key string) string { return role + ": " + protocol.KeyPattern(key) }

// isColumnName reports whether a field of a hash has a name such as "balance", and no id such as "17". Results store the names of
// columns, so this is the rule for a later segment of a key.
func isColumnName(field string) bool {
	key := "hash:" + field
	return field != "" && protocol.KeyPattern(key) == key
}

// rowEncoder turns the content of one key into rows.
type rowEncoder struct {
	table      string
	database   int
	key        string
	isExcepted func(table, column string) bool
}

func (e rowEncoder) changes(previous, next content) (changes []feed.Change) {
	identity := []string{keyColumn}
	if e.database != 0 {
		identity = []string{databaseColumn, keyColumn}
	}
	add := func(identity []string, before, after []byte) {
		if !bytes.Equal(before, after) {
			changes = append(changes, feed.Change{Table: e.table, Key: identity, Old: before, New: after})
		}
	}
	if !maps.Equal(previous.columns, next.columns) {
		add(identity, e.mainRow(previous), e.mainRow(next))
	}
	identity = slices.Concat(identity, []string{memberColumn})
	for _, id := range changedMembers(previous, next) {
		add(identity, e.memberRow(previous, id), e.memberRow(next, id))
	}
	return changes
}

func changedMembers(previous, next content) (ids []memberID) {
	for id, before := range previous.members {
		if after, isKept := next.members[id]; !isKept || after != before {
			ids = append(ids, id)
		}
	}
	for id := range next.members {
		if _, isOld := previous.members[id]; !isOld {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b memberID) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.copy, b.copy)) })
	return ids
}

func (e rowEncoder) mainRow(c content) []byte {
	if len(c.columns) == 0 {
		return nil
	}
	row := e.newRow()
	for name, value := range c.columns {
		if _, isTaken := row[name]; isTaken {
			name = "field " + name
		}
		e.set(row, name, value)
	}
	return encode(row)
}

func (e rowEncoder) memberRow(c content, id memberID) []byte {
	m, exists := c.members[id]
	if !exists {
		return nil
	}
	row := e.newRow()
	row[memberColumn] = feed.Identifier(printable(id.name))
	if id.copy > 0 {
		row[memberColumn] += " #" + strconv.Itoa(id.copy+1)
	}
	e.set(row, valueColumn, m.value)
	if m.score != "" {
		e.set(row, scoreColumn, m.score)
	}
	return encode(row)
}

func (e rowEncoder) newRow() map[string]string {
	row := map[string]string{keyColumn: feed.Identifier(printable(e.key))}
	if e.database != 0 {
		row[databaseColumn] = strconv.Itoa(e.database)
	}
	return row
}

func (e rowEncoder) set(row map[string]string, column, value string) {
	if !e.isExcepted(e.table, column) {
		row[column] = printable(value)
	}
}

// printable escapes binary data, which JSON cannot hold. Unlike Base64, that keeps the key of an operation readable in a pickled job.
func printable(data string) string {
	if utf8.ValidString(data) {
		return data
	}
	return strconv.QuoteToASCII(data)
}

// encodeEntry returns the fields of an entry of a stream as a JSON object.
func encodeEntry(fields map[string]any) string {
	object := map[string]string{}
	for name, value := range fields {
		object[printable(name)] = printable(fmt.Sprint(value))
	}
	return string(encode(object))
}

func encode(object map[string]string) []byte {
	text, _ := json.Marshal(object) // Strings are always valid.
	return text
}
