package sqlstate

import (
	"cmp"
	"context"
	"fmt"
	"strings"
)

// postgresWrites gives the next number of a transaction. Each transaction takes one at its first write, and age takes none.
const postgresWrites = `SELECT '', age('3'::xid)`

// mysqlWrites gives the counters of written rows and of changes of the schema. In MySQL, but not in MariaDB, the counters of handlers also
// count the temporary tables of queries.
const mysqlWrites = `SHOW GLOBAL STATUS WHERE variable_name REGEXP concat('^(Com_(create|alter|drop|rename|truncate|grant|revoke)|',
	IF(version() LIKE '%MariaDB%', 'Handler_(write|update|delete)', 'Innodb_rows_(inserted|updated|deleted)'), ')')`

// Writes asks servers whether any of their clients has written. It is not safe for concurrent use.
type Writes struct {
	sessions []session
	counters string
	err      error
}

// WatchWrites connects to some servers.
func WatchWrites(ctx context.Context, servers []Server) (*Writes, error) {
	w := &Writes{}
	for _, server := range servers {
		s, err := openSession(ctx, server, "")
		if err != nil {
			w.err = err
			return nil, w.Close()
		}
		w.sessions = append(w.sessions, s)
	}
	w.HasNew(ctx)
	return w, nil
}

// HasNew reports whether a client may have written since the last call. In PostgreSQL, only the first write of a transaction shows.
func (w *Writes) HasNew(ctx context.Context) bool {
	var counters strings.Builder
	add := func(row [][]byte) { fmt.Fprintf(&counters, "%s ", row[1]) }
	for i, s := range w.sessions {
		if s.query(ctx, s.writes, add) == nil {
			continue
		}
		again, err := openSession(ctx, s.server, "") // a migration may end all other sessions
		if err == nil {
			s.close()
			w.sessions[i] = again
			err = again.query(ctx, s.writes, add)
		}
		w.err = cmp.Or(w.err, err)
	}
	earlier := w.counters
	w.counters = counters.String()
	return w.counters != earlier
}

// Close ends the connections. It returns an error if a server has failed to respond.
func (w *Writes) Close() error {
	for _, s := range w.sessions {
		s.close()
	}
	if w.err != nil {
		return fmt.Errorf("count the writes of the database: %w", w.err)
	}
	return nil
}
