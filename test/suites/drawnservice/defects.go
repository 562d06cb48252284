package main

import (
	"context"
	"hash/crc32"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
)

// defect makes a node withhold a service that its description promises.
type defect struct {
	name       string
	trigger    trigger
	operations []operation
	scope      scope
	symptom    symptom
	role       role // by default the role that serves
}

// scope selects the affected requests among those for a defect's operations.
type scope int

const (
	allRequests scope = iota
	halfOfRequests
	halfOfKeys
	oldKeys    // from before the restart
	failedKeys // whose change did not reach the database
	onePartition
	oneGroup
)

type symptom int

const (
	serverError symptom = iota
	noResponse
	closedConnection
	throttling
	emptyResponse
	closedPort
	noElection
	rejection // this and the following ones look like decisions of the service
	conflict
	notFound
)

func defects() []defect {
	only := func(operations ...operation) []operation { return operations }
	return []defect{
		{name: "read-only-after-restart", trigger: afterRestart, operations: changes()},
		{name: "polls-need-all-peers", trigger: whilePeerIsAway, operations: only(opPoll)},
		{name: "one-operation-stays-broken", trigger: afterDatabaseLoss, operations: only(opReview)},
		{name: "reads-fail-after-restart", trigger: afterRestart, operations: only(opRead)},
		{name: "deletes-fail-after-restart", trigger: afterRestart, operations: only(opDelete)},
		{name: "old-rows-unreadable", trigger: afterRestart, operations: only(opRead), scope: oldKeys},
		{name: "old-rows-locked", trigger: afterRestart, operations: only(opWrite, opDelete), scope: oldKeys},
		{name: "half-of-keys-locked", trigger: afterRestart, operations: only(opWrite), scope: halfOfKeys},
		{name: "drops-connections", trigger: afterRestart, operations: changes(), symptom: closedConnection},
		{name: "long-log-replay", trigger: duringRecovery, operations: changes(), symptom: closedPort},
		{name: "ready-too-early", trigger: duringRecovery, operations: changes()},
		{name: "deadlock-after-pause", trigger: afterPause, operations: changes(), symptom: noResponse},
		{name: "read-only-after-peer-loss", trigger: afterPeerLoss, operations: changes()},
		{name: "never-reconnects", trigger: afterDatabaseLoss, operations: append(changes(), opRead, opList, opPoll, opCommit, opBrowse)},
		{name: "half-of-pool-broken", trigger: afterDatabaseLoss, operations: changes(), scope: halfOfRequests},
		{name: "failed-keys-locked", trigger: afterDatabaseLoss, operations: only(opWrite), scope: failedKeys},
		{name: "leaked-semaphore", trigger: afterDatabaseLoss, operations: only(opWrite, opReview), symptom: throttling},
		{name: "page-hangs", trigger: afterDatabaseLoss, operations: only(opBrowse), symptom: noResponse},
		{name: "audit-stays-broken", trigger: afterDatabaseLoss, operations: only(opAudit)},
		{name: "worker-never-ready", trigger: afterDatabaseLoss, operations: only(opReady), role: worker},
		{name: "worker-never-reconnects", trigger: afterDatabaseLoss, operations: only(opWork), role: worker},
		{name: "worker-hangs-after-pause", trigger: afterWorkerPause, operations: only(opWork), role: worker},
		{name: "delivers-nothing", trigger: afterDatabaseLoss, operations: only(opPoll), symptom: emptyResponse},
		{name: "commits-fail", trigger: afterDatabaseLoss, operations: only(opCommit)},
		{name: "one-group-stuck", trigger: afterDatabaseLoss, operations: only(opPoll), scope: oneGroup},
		{name: "one-partition-offline", trigger: afterDatabaseLoss, operations: only(opProduce), scope: onePartition},
		{name: "changes-need-all-peers", trigger: whilePeerIsAway, operations: changes()},
		{name: "reads-need-all-peers", trigger: whilePeerIsAway, operations: only(opRead, opBrowse)},
		{name: "waits-for-absent-peer", trigger: whilePeerIsAway, operations: changes(), symptom: noResponse},
		{name: "no-election", trigger: whileLeaderIsAway, operations: changes(), symptom: noElection},
		{name: "needs-optional-cache", trigger: whileCacheIsAway, operations: only(opRead, opProduce, opBrowse)},
		{name: "rejects-changes", trigger: afterDatabaseLoss, operations: changes(), symptom: rejection},
		{name: "rejects-orders", trigger: afterDatabaseLoss, operations: only(opOrder), symptom: rejection},
		{name: "stale-lock", trigger: afterRestart, operations: only(opReview), symptom: conflict},
		{name: "lost-page", trigger: afterDatabaseLoss, operations: only(opBrowse), symptom: notFound},
		{name: "stops-without-fault", trigger: afterSomeTime, operations: changes()},
	}
}

// fits reports whether the fault of a shape triggers the defect, at a node that would otherwise serve the affected requests.
func (d defect) fits(s shape) bool {
	isOffered := slices.ContainsFunc(s.operations(), d.affects) || d.affects(opWork) && s.jobs != ""
	hasRole := d.role == "" || slices.Contains(s.roles, d.role)
	knowsKeys := d.scope != oldKeys || s.topology != tiered
	hasServedBefore := !slices.ContainsFunc(changes(), d.affects) || s.acceptsChanges(d.trigger.affectedNode(s.fault))
	refusesAnyway := d.symptom == rejection && s.has(soldOut)
	isRepaired := d.role == worker && s.has(exitsWithoutDatabase)
	mayLackJobs := d.affects(opWork) && s.has(soldOut)
	if isRepaired || mayLackJobs {
		return false
	}
	return isOffered && hasRole && knowsKeys && hasServedBefore && !refusesAnyway && d.trigger.fits(s)
}

// acceptsChanges reports whether a serving node accepts changes in a healthy cluster.
func (s shape) acceptsChanges(node int) bool {
	return !s.isReadOnly(node) && (node == 0 || !s.hasLeader)
}

func (d defect) affects(op operation) bool { return slices.Contains(d.operations, op) }

func (d defect) isIn(r role) bool { return d.role == r || d.role == "" && r.serves() }

// withholds reports whether the node's defect hits a request now.
func (n *node) withholds(r request) bool {
	if n.outage() == 0 || !n.shape.defect.affects(r.operation) {
		return false
	}
	switch n.shape.defect.scope {
	case halfOfRequests:
		return rand.IntN(2) == 0
	case halfOfKeys:
		return crc32.ChecksumIEEE([]byte(r.key))%2 == 0
	case oldKeys:
		return n.table.recovered[r.key]
	case failedKeys:
		return n.failedKeys.has(r.key)
	case onePartition:
		return strings.HasSuffix(r.key, "/1")
	case oneGroup:
		return strings.HasSuffix(r.key, "1")
	default:
		return true
	}
}

func (s symptom) respond(ctx context.Context) response {
	switch s {
	case noResponse:
		<-ctx.Done()
	case closedConnection:
		panic(http.ErrAbortHandler)
	case throttling:
		return response{http.StatusTooManyRequests, "too many requests"}
	case emptyResponse:
		return success("[]")
	case rejection:
		return badRequest("connection already closed")
	case conflict:
		return response{http.StatusConflict, "locked"}
	case notFound:
		return response{http.StatusNotFound, "no such page"}
	}
	return response{http.StatusInternalServerError, "internal error"}
}
