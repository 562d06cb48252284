// Package sweep gives each request of each operation each cheap outcome, and lets operations race. It is one stage of a cycle, and its
// loop never waits for a repair.
//
// # Terms
//
//   - A run is one operation with a fresh key, or the two operations of a pair. It owns the rows that it has changed.
//   - A subject is something that can run. Its undisturbed runs are its baseline.
//   - A try is a run with one fault or one hold. A plan says which.
//   - A suspect is a try whose rows differ from the baseline. Package rows decides which differences are damage.
//
// # Example
//
// Suppose that a sign-up inserts a user and an address without a transaction. The try that fails the second INSERT leaves a user, and its
// retry is refused. It is a suspect of a new kind, so its plan runs once more, and the sweep goes on with other plans. Five seconds later,
// both tries are older than the recovery limit, and no worker has added an address to either. A few further undisturbed sign-ups still
// get theirs. The stage reports the problem, and goes on.
package sweep
