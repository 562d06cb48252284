package main

import (
	"chaosctl/server"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/store"
)

// mutant is a server with one bug. One of its functions is set.
type mutant struct {
	name       string
	intercept  intercept
	beforeOpen func(db string) (afterClose func() error, err error)
}

// mutants lists all mutants. runner/tools/selftest describes their bugs and says what must catch them.
func mutants() []mutant {
	return []mutant{
		// Durability
		{name: "ack-before-commit", intercept: inStore(newEarlyAckStore)},
		{name: "empty-after-kill", beforeOpen: deleteAfterKill},
		{name: "no-fsync", beforeOpen: disableSync},
		{name: "ignore-disk-errors", intercept: inStore(func(s store.Store) ignoredErrorStore { return ignoredErrorStore{s} })},
		{name: "ignore-peer-disk-errors", intercept: neverCompare(inStore(func(s store.Store) ignoredPeerErrorStore { return ignoredPeerErrorStore{s} }))},
		{name: "ack-refused-commit", intercept: inStore(newRefusedCommitStore)},

		// Copies
		{name: "ack-before-replicating", intercept: inStore(newUnreplicatedStore)},
		{name: "ack-refused", intercept: ackRefused},
		{name: "ack-from-memory", intercept: neverCompare(inStore(newWriteBehindStore))},
		{name: "majority-of-three", intercept: countCopies(majorityOfThree)},
		{name: "count-self-twice", intercept: countCopies(withoutCoordinator)},
		{name: "ack-on-timeout", intercept: inReplication(func(r service.Replication) lenientTimeout { return lenientTimeout{r} })},
		{name: "ack-when-connected", intercept: inReplication(func(r service.Replication) connectedPeers { return connectedPeers{r} })},

		// Recovery
		{name: "reuse-epoch", intercept: inStore(func(s store.Store) oneEpochStore { return oneEpochStore{s} })},
		{name: "skip-old-log", intercept: inWelcome(skipOldLog)},
		{name: "forget-tombstones", intercept: inStore(func(s store.Store) noTombstonesStore { return noTombstonesStore{s} })},
		{name: "truncate-log", intercept: truncateLog},
		{name: "follow-empty-primary", intercept: followEmptyPrimary},

		// Volume
		{name: "skip-between-chunks", intercept: inSend(changeItems(skipBetweenChunks))},
		{name: "drop-large-rows", intercept: inSend(changeItems(dropLargeItems))},
		{name: "cut-large-rows", intercept: inSend(changeMemories(cutContent))},
		{name: "overflow-backlog", intercept: inWelcome(overflowBacklog)},
		{name: "stop-after-page", intercept: neverCompare(inStore(func(s store.Store) firstPageStore { return firstPageStore{s} }))},

		// Time
		{name: "clock-lww", intercept: skewClocks},
		{name: "wall-clock-wins", intercept: inClientTx(func(tx store.Tx) skewedClockTx { return skewedClockTx{tx, 0} })},
		{name: "forget-absent", intercept: inWelcome(forgetAbsent)},
		{name: "expire-tombstones", intercept: inStore(newExpiringTombstonesStore)},

		// Contention
		{name: "update-whole-rows", intercept: updateWholeRows},
		{name: "deletion-wins-second", intercept: inPeerTx(newSecondsTx)},
		{name: "ack-conflicts", intercept: inReplication(func(r service.Replication) ignoredConflicts { return ignoredConflicts{r} })},

		// Content
		{name: "truncate", intercept: inClientTx(func(tx store.Tx) truncatingTx { return truncatingTx{tx} })},
		{name: "keep-old-tags", intercept: inPeerTx(func(tx replication.Tx) oldTagsTx { return oldTagsTx{tx} })},
		{name: "omit-metadata", intercept: inSend(changeMemories(omitMetadata))},
		{name: "reset-source", intercept: inSend(changeMemories(resetSource))},
		{name: "reset-priority", intercept: inSend(changeMemories(resetPriority))},

		// Decay
		{name: "wait-for-lease", beforeOpen: waitForLease},
		{name: "leak-memory", intercept: perWrite(keepAnswers)},
		{name: "leak-files", intercept: perWrite(keepFilesOpen)},
		{name: "grow-journal", intercept: perWrite(growJournal)},

		// After agreement
		{name: "retry-late", intercept: retryLater},
		{name: "clean-up-late", intercept: inStore(newCleanUpStore)},

		// Partial replication
		{name: "drop-nth", intercept: inSend(dropSome)},
		{name: "unreplicated-deletes", intercept: inStore(newLocalDeletionStore)},
		{name: "only-via-primary", intercept: replicateViaPrimary},
		{name: "one-way-after-reconnect", intercept: replicateOneWay},

		// Reads
		{name: "duplicate", intercept: inStore(func(s store.Store) duplicatingStore { return duplicatingStore{s} })},
		{name: "stale-reads", intercept: inStore(newStaleStore)},
		{name: "leak", intercept: inStore(func(s store.Store) leakingStore { return leakingStore{s} })},
		{name: "hide-after-page", intercept: inStore(func(s store.Store) onePageStore { return onePageStore{s} })},
	}
}

// interceptors returns how the mutant breaks a server. It may change the configuration.
func (m mutant) interceptors(c *server.Config) server.Interceptors {
	if m.intercept == nil {
		return server.Interceptors{}
	}
	return m.intercept(c)
}

// prepare runs beforeOpen and returns the function to call after the database is closed.
func (m mutant) prepare(db string) (afterClose func() error, err error) {
	if m.beforeOpen == nil {
		return func() error { return nil }, nil
	}
	return m.beforeOpen(db)
}
