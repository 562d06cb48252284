package sqlstate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// maxCascades bounds the paths of foreign keys that lead to one table. Each becomes a query in a trigger.
const maxCascades = 200

// The events that begin a cascade, and the rule that passes one on unchanged.
const (
	beforeDelete = "BEFORE DELETE"
	beforeUpdate = "BEFORE UPDATE"
	cascadeRule  = "CASCADE"
)

type foreignKey struct {
	name                   string
	child, parent          mysqlTable
	columns, parentColumns []string
	rules                  map[string]string // by event; only those that change the child
}

func readForeignKeys(ctx context.Context, s session) ([]foreignKey, error) {
	keys := []foreignKey{}
	err := s.query(ctx, `SELECT k.constraint_name, k.table_schema, k.table_name, k.referenced_table_schema, k.referenced_table_name,
			k.column_name, k.referenced_column_name, r.delete_rule, r.update_rule
		FROM information_schema.key_column_usage k JOIN information_schema.referential_constraints r USING (constraint_schema, constraint_name, table_name)
		WHERE k.referenced_table_name IS NOT NULL ORDER BY 2, 3, 1`, func(row [][]byte) {
		text := each.Map(row, func(value []byte) string { return string(value) })
		key := foreignKey{name: text[0], child: mysqlTable{text[1], text[2]}, parent: mysqlTable{text[3], text[4]}, rules: map[string]string{}}
		for event, rule := range map[string]string{beforeDelete: text[7], beforeUpdate: text[8]} {
			if rule == cascadeRule || rule == "SET NULL" {
				key.rules[event] = rule
			}
		}
		if len(keys) == 0 || !key.isSame(keys[len(keys)-1]) {
			keys = append(keys, key)
		}
		last := &keys[len(keys)-1]
		last.columns = append(last.columns, text[5])
		last.parentColumns = append(last.parentColumns, text[6])
	})
	return keys, err
}

func (k foreignKey) isSame(other foreignKey) bool {
	return k.child == other.child && k.name == other.name
}

// cascade is a path on which an event in one table changes rows of a followed table. MySQL fires no triggers for those rows.
//
// Suppose that items is followed, and that deleting a user deletes the orders, and so their items. A trigger before the deletion of a
// user then joins items with orders, and logs the rows that are about to go. Orders get such a trigger too.
type cascade struct {
	keys  []foreignKey // from the followed table up to the table of the event
	event string
	// isExact means that the rows are deleted. It is false if they are updated, or if a cycle of keys may lead to further ones.
	isExact bool
}

// extendedBy returns the cascades that lead to this one through a key of its top table. A key may occur twice, to reveal a cycle.
func (c cascade) extendedBy(key foreignKey) (longer []cascade) {
	repeats := each.Count(c.keys, key.isSame)
	for _, event := range []string{beforeDelete, beforeUpdate} {
		deletes := event == beforeDelete && key.rules[event] == cascadeRule
		leadsHere := len(c.keys) == 0
		switch {
		case leadsHere:
		case deletes:
			leadsHere = c.event == beforeDelete
		default:
			referenced := c.keys[len(c.keys)-1].parentColumns
			leadsHere = c.event == beforeUpdate && slices.ContainsFunc(key.columns, func(name string) bool { return slices.Contains(referenced, name) })
		}
		if leadsHere && key.rules[event] != "" && repeats < 2 {
			longer = append(longer, cascade{keys: append(slices.Clip(c.keys), key), event: event, isExact: c.isExact && deletes && repeats == 0})
		}
	}
	return longer
}

// query selects the entries for the log.
func (c cascade) query(l *changeLog) string {
	d := l.database.dialect
	var tables []string
	conditions := []string{"@@foreign_key_checks"}
	for i, key := range c.keys {
		tables = append(tables, fmt.Sprintf("%s t%d", key.child.quoted(d), i))
		parent := fmt.Sprint("t", i+1)
		if i == len(c.keys)-1 {
			parent = "OLD"
		}
		for j, name := range key.columns {
			conditions = append(conditions, fmt.Sprintf("t%d.%s = %s.%s", i, d.quote(name), parent, d.quote(key.parentColumns[j])))
		}
	}
	if c.event == beforeUpdate {
		same := each.Map(c.keys[len(c.keys)-1].parentColumns, func(name string) string { return fmt.Sprintf("OLD.%s <=> NEW.%[1]s", d.quote(name)) })
		conditions = append(conditions, "NOT ("+strings.Join(same, " AND ")+")")
	}
	sign := rowUnknown
	if c.isExact {
		sign = rowRemoved
	}
	return fmt.Sprintf("SELECT %s FROM %s WHERE %s", l.values(sign+" AS "+logSign, "t0"), strings.Join(tables, ", "), strings.Join(conditions, " AND "))
}

// cascadeTriggers returns the bodies of the triggers that log the cascades into a table. UNION logs a row once if two paths reach it.
func cascadeTriggers(l *changeLog, log string, table mysqlTable, keys []foreignKey) (map[mysqlTrigger]string, error) {
	queries := map[mysqlTrigger][]string{}
	all := []cascade{{isExact: true}}
	for i := 0; i < len(all); i++ {
		if len(all) > maxCascades {
			return nil, errors.New("too many foreign keys lead to it")
		}
		c := all[i]
		top := table
		if len(c.keys) > 0 {
			top = c.keys[len(c.keys)-1].parent
			trigger := mysqlTrigger{top, c.event}
			queries[trigger] = append(queries[trigger], c.query(l))
		}
		for _, key := range keys {
			if key.child == top {
				all = append(all, c.extendedBy(key)...)
			}
		}
	}
	bodies := map[mysqlTrigger]string{}
	for trigger, list := range queries {
		bodies[trigger] = fmt.Sprintf("INSERT INTO %s SELECT uuid_short(), reached.* FROM (%s) reached;", log, strings.Join(list, " UNION "))
	}
	return bodies, nil
}
