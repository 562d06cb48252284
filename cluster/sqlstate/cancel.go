package sqlstate

import (
	"context"
	"fmt"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// postgresReader begins a transaction that has an old snapshot, and reads all tables that it can. That blocks only exclusive locks.
const postgresReader = `BEGIN ISOLATION LEVEL REPEATABLE READ; DO $$ DECLARE t regclass; BEGIN
	FOR t IN SELECT oid FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p') AND relpersistence <> 't' LOOP
		BEGIN EXECUTE format('LOCK ONLY %s IN ACCESS SHARE MODE NOWAIT', t); EXCEPTION WHEN OTHERS THEN NULL; END;
	END LOOP; END $$`

// postgresCancel cancels the statements that wait for the end of this transaction, and counts them.
const postgresCancel = `SELECT count(pg_cancel_backend(pid)) FROM pg_locks
	WHERE locktype = 'virtualxid' AND NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))`

const cancelInterval = 5 * time.Millisecond

// Canceler cancels a statement of PostgreSQL that runs CONCURRENTLY, as a timeout or a Ctrl-C would.
//
// CREATE INDEX CONCURRENTLY commits an invalid index, builds it, waits for all older transactions, and then makes it valid. On a small
// table, no signal could hit that. So the Canceler keeps a transaction open in each database, and cancels the statement once it waits.
// REINDEX, DROP INDEX and DETACH PARTITION wait in the same way.
type Canceler struct {
	Servers  []Server
	OnCancel func()

	// The results, once the function of Begin has returned:
	HasCanceled bool
	Err         error
}

// Begin precedes the statement. Its result must run after the response.
func (c *Canceler) Begin(ctx context.Context) (end func()) {
	ctx, stop := context.WithCancel(ctx)
	var watchers sync.WaitGroup
	announce := sync.OnceFunc(func() {
		c.HasCanceled = true
		c.OnCancel()
	})
	err := eachDatabase(ctx, c.Servers, func(visitor session) error {
		if visitor.server.Engine != PostgreSQL {
			return nil
		}
		s, err := openSession(ctx, visitor.server, visitor.database)
		if err != nil {
			return err
		}
		if err := s.exec(ctx, postgresReader); err != nil {
			s.close()
			return err
		}
		watchers.Go(func() {
			defer s.close()
			for wait.Sleep(ctx, cancelInterval) {
				// The response may overtake the result of this query, and must not abort it.
				if canceled, err := s.numbers(context.WithoutCancel(ctx), postgresCancel); err == nil && canceled[0] > 0 {
					announce()
					<-ctx.Done()
				}
			}
		})
		return nil
	})
	if err != nil {
		c.Err = fmt.Errorf("prepare to cancel a statement: %w", err)
	}
	return func() {
		stop()
		watchers.Wait()
	}
}
