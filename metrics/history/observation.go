package history

import (
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// ContentHash returns the first 16 bytes of a value's SHA-256 in hex. Values are compared by this hash.
func ContentHash(value string) string {
	sum := sha256.Sum256([]byte(value))
	return hex.EncodeToString(sum[:16])
}

// Stage is the moment of the cycle at which a node was read.
type Stage string

// The moments at which nodes are read.
const (
	AtStart    Stage = "start"      // before the first write: nodes must be empty
	AtSettleA  Stage = "settle_a"   // surviving nodes after the heal, once equal or at the settle limit
	AtFirst    Stage = "first_read" // a restarted node that is still cut off: the contents of its own disk
	AtSettleB  Stage = "settle_b"   // all nodes, once equal or at the settle limit
	AtFinal    Stage = "final"      // all nodes, for the verdict
	DuringPoll Stage = "poll"       // while nodes settle
	DuringLoad Stage = "load"       // during the workload
)

// Row is one row of a node.
type Row struct {
	Key  string
	ID   string
	Hash string // ContentHash of the value, or HashFields of the row

	Version int64 `json:",omitempty"` // that the system gave the row; 0 for none
}

// Observation is one attempt to read all rows of a node. If it has an Error, the contents of the node
// are unknown, not empty.
type Observation struct {
	Node      int
	Stage     Stage
	Namespace string // empty means the history's main namespace
	Began     time.Duration
	Ended     time.Duration
	Rows      []Row
	Pages     int // number of requests
	PageSize  int // requested rows per page
	Error     string
	Routed    bool // a driver may have read other nodes instead
}

// Readable reports whether all rows were read.
func (o Observation) Readable() bool { return o.Error == "" }

// SameRows reports whether two readings show the same keys, contents, ids and versions, in any order.
func (o Observation) SameRows(other Observation) bool {
	if o.Readable() != other.Readable() || len(o.Rows) != len(other.Rows) {
		return false
	}
	rows := make(map[Row]struct{}, len(o.Rows))
	for _, r := range o.Rows {
		rows[r] = struct{}{}
	}
	for _, r := range other.Rows {
		if _, ok := rows[r]; !ok {
			return false
		}
	}
	return true
}
