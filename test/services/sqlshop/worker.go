package main

import (
	"context"
	"fmt"
	"time"
)

// lease is the time after which a job that was claimed is claimed again.
const lease = 1500 * time.Millisecond

// work never returns.
func (s shop) work(poll time.Duration) {
	for range time.Tick(poll) {
		for s.payNext(context.Background()) == nil {
			continue
		}
	}
}

// payNext removes a job before its work if it has the bug.
func (s shop) payNext(ctx context.Context) error {
	now := time.Now()
	var name string
	query := fmt.Sprintf("SELECT name FROM jobs WHERE claimed < %d LIMIT 1", now.Add(-lease).UnixMilli())
	if err := s.db.QueryRowContext(ctx, query).Scan(&name); err != nil {
		return err
	}
	own := fmt.Sprintf(" WHERE name = '%s'", name)
	pay := "UPDATE orders SET status = 'paid', attempts = attempts + 1" + own
	remove := "DELETE FROM jobs" + own
	if s.has("unpaid_order") {
		return run(ctx, s.db, remove, pay)
	}
	return run(ctx, s.db, fmt.Sprintf("UPDATE jobs SET claimed = %d", now.UnixMilli())+own, pay, remove)
}
