// Package redisfeed follows the keys of Redis or Valkey as rows.
//
// The server reports the name of each key that changes, and the source compares that key with its shadow copy. Suppose that the copy has
// the list jobs = [a], and a script pushes b and pops a. The next Take gets the name "jobs", reads [b], and returns the deletion of a and
// the insert of b. So it costs as much as the changed keys, and does not see what was undone between two calls.
package redisfeed

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster/feed"
)

// The limits bound the memory of the shadow copy, and the time to read a changed key.
const (
	maxKeys    = 100_000
	maxMembers = 10_000
	maxBytes   = 256 << 20
)

const (
	// takeTimeout leaves time to read a whole store again.
	takeTimeout = 30 * time.Second
	// batchSize is the number of keys that one round trip reads.
	batchSize = 500
)

type source struct {
	server     feed.Server
	isExcepted func(table, column string) bool
	isReplica  bool
	connection *connection // It is nil after an error.

	shadow      map[int]map[string]content // by database and key
	shadowBytes int
	changes     []feed.Change // They outlast a Take that fails, because the shadow copy already has them.
}

// Open begins to follow all databases of a server. A replica or a Sentinel has no changes. The function isExcepted reports whether to
// leave out a column, or a whole table if the column is "".
func Open(ctx context.Context, server feed.Server, isExcepted func(table, column string) bool) (feed.Source, error) {
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	s := &source{server: server, isExcepted: isExcepted, shadow: map[int]map[string]content{}}
	if err := s.refresh(ctx); err != nil {
		return nil, fmt.Errorf("read the keys of %s: %w", server.Role, err)
	}
	s.changes = nil
	return s, nil
}

// Take implements feed.Source. It connects again once, because the server may have restarted or ended an idle connection.
func (s *source) Take(ctx context.Context) ([]feed.Change, error) {
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	wasConnected := s.connection != nil
	err := s.refresh(ctx)
	if err != nil && wasConnected {
		err = s.refresh(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("read the changes of %s: %w", s.server.Role, err)
	}
	changes := s.changes
	s.changes = nil
	return changes, nil
}

// Close implements feed.Source.
func (s *source) Close() {
	if s.connection != nil {
		s.connection.close()
		s.connection = nil
	}
}

// refresh updates the shadow copy. After an error it drops the connection, so that the next call compares all keys.
func (s *source) refresh(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	if s.connection == nil && !s.isReplica {
		s.connection, s.isReplica, err = connect(ctx, s.server)
	}
	if s.connection == nil {
		return err
	}
	report, err := s.connection.takeReport(ctx)
	if err != nil {
		return err
	}
	if report.isTotal && report.keyCount > maxKeys {
		return fmt.Errorf("it has %d keys, and the limit is %d: start it with less data", report.keyCount, maxKeys)
	}
	// A report does not say in which database a key has changed.
	databases := slices.AppendSeq(report.databases, maps.Keys(s.shadow))
	slices.Sort(databases)
	for _, database := range slices.Compact(databases) {
		if err := s.refreshDatabase(ctx, database, report); err != nil {
			return err
		}
	}
	return nil
}

func (s *source) refreshDatabase(ctx context.Context, database int, report report) error {
	keys := report.keys
	if report.isTotal {
		stored, err := s.connection.listKeys(ctx, database)
		if err != nil {
			return err
		}
		keys = slices.AppendSeq(stored, maps.Keys(s.shadow[database]))
	}
	keys = slices.Compact(slices.Sorted(slices.Values(keys)))
	keys = slices.DeleteFunc(keys, func(key string) bool { return s.isExcepted(tableOf(s.server.Role, key), "") })
	for batch := range slices.Chunk(keys, batchSize) {
		contents, err := s.connection.read(ctx, database, batch)
		if err != nil {
			return err
		}
		for _, key := range batch {
			s.store(database, key, contents[key])
		}
		if s.shadowBytes > maxBytes {
			return fmt.Errorf("its values exceed the limit of %d MiB: start it with less data", maxBytes>>20)
		}
	}
	return nil
}

// store replaces the content of a key in the shadow copy, and notes the differences.
func (s *source) store(database int, key string, next content) {
	previous := s.shadow[database][key]
	e := rowEncoder{table: tableOf(s.server.Role, key), database: database, key: key, isExcepted: s.isExcepted}
	s.changes = append(s.changes, e.changes(previous, next)...)
	s.shadowBytes += next.size() - previous.size()
	switch {
	case next.isEmpty():
		delete(s.shadow[database], key)
	case s.shadow[database] == nil:
		s.shadow[database] = map[string]content{key: next}
	default:
		s.shadow[database][key] = next
	}
}
