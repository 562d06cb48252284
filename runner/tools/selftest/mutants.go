package selftest

// Kind groups mutants by the reason why a test may miss them.
type Kind string

// Kinds of mutants.
const (
	Durability         Kind = "durability"          // an acknowledged write is not on disk
	Copies             Kind = "copies"              // copies are counted that do not exist
	Recovery           Kind = "recovery"            // a node returns from a crash with wrong state
	Volume             Kind = "volume"              // many or large rows
	Time               Kind = "time"                // long absences, and clocks that differ
	Contention         Kind = "contention"          // concurrent changes of the same row
	Content            Kind = "content"             // wrong fields
	Decay              Kind = "decay"               // a node needs more and more time or resources
	AfterAgreement     Kind = "after agreement"     // damage after the nodes were equal
	PartialReplication Kind = "partial replication" // some nodes get no changes
	Reads              Kind = "reads"               // reads do not show the stored rows
)

// Mutant is a server with one deliberate bug.
type Mutant struct {
	Name     string
	Kind     Kind
	Bug      string
	Checkers []string // those whose failure points at the bug; other failures do not count
}

// Mutants returns the mutants of the memory server. Their bugs are in server/mutant.
func Mutants() []Mutant {
	missing := []string{"acked_lost", "under_replicated", "convergence", "catches_up", "divergence"} // find rows that a node lacks
	return []Mutant{
		{"ack-before-commit", Durability, "acknowledges before the commit", []string{"acked_lost", "crash_durability"}},
		{"empty-after-kill", Durability, "starts empty after a kill", []string{"crash_durability"}},
		{"no-fsync", Durability, "never syncs its files", []string{"crash_durability", "acked_lost", "under_replicated"}},
		{
			"ignore-disk-errors", Durability, "acknowledges a write whose commit failed because of the disk",
			[]string{"crash_durability", "acked_lost", "under_replicated"},
		},
		{"ignore-peer-disk-errors", Durability, "confirms a copy whose commit failed because of the disk", missing},
		{"ack-refused-commit", Durability, "answers a transaction that the disk has refused as done, on every copy", missing},
		{
			"ack-before-replicating", Copies, "acknowledges every third memory but never replicates it",
			[]string{"acked_lost", "under_replicated", "false_ack"},
		},
		{
			"ack-refused", Copies, "peers reject every third memory, and the coordinator takes that for an acknowledgement",
			[]string{"acked_lost", "under_replicated"},
		},
		{"ack-from-memory", Copies, "confirms copies that are written to disk up to a second later", missing},
		{
			"majority-of-three", Copies, "waits for two copies in clusters of any size",
			[]string{"acked_lost", "under_replicated", "false_ack_degraded"},
		},
		{
			"count-self-twice", Copies, "the coordinator counts its own copy twice",
			[]string{"acked_lost", "under_replicated", "false_ack", "false_ack_degraded"},
		},
		{
			"ack-on-timeout", Copies, "acknowledges after the quorum timeout if any peer has the write",
			[]string{"acked_lost", "under_replicated", "false_ack_degraded"},
		},
		{
			"ack-when-connected", Copies, "counts connected peers instead of copies",
			[]string{"acked_lost", "under_replicated", "false_ack", "false_ack_degraded"},
		},
		{
			"reuse-epoch", Recovery, "uses numbers of its log again after a restart, and peers do not notice",
			[]string{"acked_lost", "under_replicated", "convergence", "catches_up", "divergence", "lost_update"},
		},
		{"skip-old-log", Recovery, "assumes after a restart that its peers have everything", missing},
		{"forget-tombstones", Recovery, "forgets deletions at a restart", []string{"resurrected", "divergence"}},
		{
			"truncate-log", Recovery, "removes the changes since its last checkpoint when it starts after a crash",
			[]string{"acked_lost", "crash_durability"},
		},
		{"follow-empty-primary", Recovery, "all nodes become empty if the first one returns without its disk", missing},
		{"skip-between-chunks", Volume, "loses one row after every 100 that a returning node gets", missing},
		{"drop-large-rows", Volume, "does not replicate rows above 32 KiB", missing},
		{"cut-large-rows", Volume, "replicates only the first 16 KiB of a content", []string{"corrupted", "divergence"}},
		{"overflow-backlog", Volume, "a returning node gets only the last 1000 changes", missing},
		{"stop-after-page", Volume, "a catch-up from the disk stops after its first full page", missing},
		{"clock-lww", Time, "the write with the later wall clock wins, and the clocks of the nodes differ", []string{"lost_update"}},
		{"wall-clock-wins", Time, "the write with the later wall clock wins", []string{"lost_update", "linearizable"}},
		{"forget-absent", Time, "a node that was away for more than two seconds counts as up to date", missing},
		{"expire-tombstones", Time, "forgets deletions after two seconds", []string{"resurrected", "divergence"}},
		{"update-whole-rows", Contention, "an update of one field returns the others to older values", []string{"lost_update", "linearizable"}},
		{"deletion-wins-second", Contention, "peers ignore a memory that was created again in the second of its deletion", missing},
		{
			"ack-conflicts", Contention, "acknowledges an update that lost against a concurrent one",
			[]string{"lost_update", "monotonic_reads", "false_ack", "linearizable"},
		},
		{"truncate", Content, "stores only the first 128 bytes of a content", []string{"corrupted"}},
		{"keep-old-tags", Content, "peers do not change the tags of a row that exists", []string{"divergence", "catches_up"}},
		{"omit-metadata", Content, "does not replicate metadata", []string{"divergence", "corrupted"}},
		{"reset-source", Content, "peers store the default source", []string{"divergence", "corrupted"}},
		{"reset-priority", Content, "peers store the default priority", []string{"divergence", "corrupted"}},
		{"wait-for-lease", Decay, "takes 15 s to start after a crash", []string{"crash_recovery", "recovery_time"}},
		{"leak-memory", Decay, "keeps 128 KiB in memory for each write", []string{"growth"}},
		{"leak-files", Decay, "leaves a file open after each write", []string{"growth"}},
		{"grow-journal", Decay, "writes 128 KiB for each write to a file that nothing shortens", []string{"growth"}},
		{
			"retry-late", AfterAgreement, "repeats old writes over newer ones, three seconds after a disconnected peer missed them",
			[]string{"lost_update", "monotonic_reads", "resurrected"},
		},
		{
			"clean-up-late", AfterAgreement, "three seconds after a deletion, deletes a newer memory with the same title",
			[]string{"acked_lost", "under_replicated", "monotonic_reads"},
		},
		{"drop-nth", PartialReplication, "never sends every tenth memory to a peer, and never compares", []string{"convergence", "divergence"}},
		{"unreplicated-deletes", PartialReplication, "acknowledges deletions but does not replicate them", []string{"resurrected"}},
		{"only-via-primary", PartialReplication, "only the first node replicates with all others, and it does not pass changes on", missing},
		{"one-way-after-reconnect", PartialReplication, "replicates in one direction only after a connection was lost", missing},
		{"duplicate", Reads, "lists every third memory twice, under two ids", []string{"duplicate"}},
		{"stale-reads", Reads, "lists a namespace from a cache that is up to a minute old", []string{"catches_up", "divergence"}},
		{"leak", Reads, "lists every third memory in all namespaces", []string{"namespace_leak"}},
		{"hide-after-page", Reads, "lists only the first 20 memories of a namespace", []string{"acked_lost", "convergence"}},
	}
}
