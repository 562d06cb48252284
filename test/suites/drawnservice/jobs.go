package main

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
)

// jobCheck is the invariant that shows the work of a worker. Each row of an application is a job.
type jobCheck string

const (
	eachJob      jobCheck = "each"
	emptyBacklog jobCheck = "eventually"
)

// work tells the database up to which time the jobs are done.
func work(ctx context.Context, n *node) {
	if n.shows(exitsWithoutDatabase, n.members.hasLost(database)) {
		check(errors.New("the database is away"))
	}
	until := time.Now().Add(-lengthIf(n.shows(slowJobs, true), harmlessDelay))
	r := request{operation: opWork, body: strconv.FormatInt(until.UnixNano(), 10)}
	if !n.withholds(r) {
		n.members.of(database)[0].call(ctx, r)
	}
}

// jobBoard is a database's view of the jobs. After a restart, all wait again.
type jobBoard struct {
	doneUntil atomic.Int64 // the Time of a row
}

func (b *jobBoard) execute(r request, rows *table) response {
	waiting := map[string]bool{}
	for _, job := range rows.since(0) {
		if job.Time > b.doneUntil.Load() {
			waiting[job.Key] = true
		}
	}
	switch r.operation {
	case opBacklog:
		return success(encode(map[string]int{"waiting": len(waiting)}))
	case opJob:
		if _, exists := rows.get(r.key); !exists {
			return response{http.StatusNotFound, "no such job"}
		}
		return success(encode(map[string]bool{"done": !waiting[r.key]}))
	default:
		until, err := strconv.ParseInt(r.body, 10, 64)
		if err != nil {
			return badRequest(err.Error())
		}
		b.doneUntil.Store(until)
		return success("")
	}
}
