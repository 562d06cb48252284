package history

import "time"

// CycleInfo identifies a cycle and holds facts that do not affect its verdict.
type CycleInfo struct {
	Campaign      string        `json:"campaign"`
	Cycle         int           `json:"cycle"` // from 1
	Seed          string        `json:"seed"`
	StartedAt     time.Time     `json:"started_at"`
	Duration      time.Duration `json:"duration"`
	Attempts      int           `json:"attempts"`   // the history is that of the last one
	Fault         string        `json:"fault"`      // the name given by the user
	FaultSpec     string        `json:"fault_spec"` // the fault with all its parameters
	QuorumTimeout time.Duration `json:"quorum_timeout"`
	Decisions     []string      `json:"decisions"` // every random choice as name=value, in order
	// Reached lists the log templates and file operations that the search saw, unless earlier cycles of the shard had them.
	Reached []string `json:"reached,omitempty"`
	// StarvedRepeats counts the earlier runs of the cycle that were discarded because the host starved them.
	StarvedRepeats int `json:"starved_repeats,omitempty"`
}

// Attempt identifies one attempt of a cycle. Both numbers count from 1.
type Attempt struct {
	Cycle   int `json:"cycle"`
	Attempt int `json:"attempt"`
}
