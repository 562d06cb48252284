package history

import "time"

// Reread compares a namespace of an earlier cycle on the same cluster with the rows on which the nodes had agreed then. It leaves
// out the keys with a change of unknown outcome.
type Reread struct {
	Namespace string        `json:"namespace"`
	Began     time.Duration `json:"began"`
	Ended     time.Duration `json:"ended"`
	Rows      int           `json:"rows"`             // that were expected
	Nodes     []int         `json:"nodes,omitempty"`  // that show other rows
	Differ    []string      `json:"differ,omitempty"` // the first keys that one of those lacks, has again, or shows with another value
	Lost      int           `json:"lost,omitempty"`   // the number of rows that no node shows as before
	Most      int           `json:"most,omitempty"`   // the largest number of nodes that differ in one key
	Error     string        `json:"error,omitempty"`  // of a node that could not be read
}
