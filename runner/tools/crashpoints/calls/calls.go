// Package calls finds the distinct calls of a node on its files, and recognizes them in another run.
//
// A distinct call, such as a write of "*.wal" during the load, may happen thousands of times. Only a few of those are worth a fault: the
// first ones, and each one that is the first with some size, or at some position after a sync. Such a property is a variant. A store that
// commits 2 pages a thousand times and then 9 pages once thus gets faults at the writes 3 to 9 of that commit. A count from the start
// would miss them in the next run, in which the clients have another order.
package calls

import (
	"fmt"
	"math/bits"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/runner/crashplan"
)

// Occurrence is one of the system calls behind a Call.
type Occurrence struct {
	crashplan.Call
	Variant string // the trait that no earlier occurrence had, such as "number 9 in a row"; empty if there is none
	Number  int    // from 1
	Total   int    // of the Call; only Log.Firsts sets it
	At      time.Duration
}

// Limits of the variants.
const (
	maxNumber        = 4
	maxEveryPosition = 16 // of writes; beyond it, and for reads, only powers of two count
	maxPosition      = 256
	minSize          = 4 << 10
	sizeFactor       = 4
)

// variants takes the number of a call, its position since the last sync or creation of its file, and its bytes.
func variants(name string, number, position int, size int64) (all []string) {
	if number <= maxNumber {
		all = append(all, fmt.Sprint("number ", number))
	}
	isPowerOfTwo := bits.OnesCount(uint(position)) == 1 && position <= maxPosition
	if position > 1 && (isPowerOfTwo || name == filecall.Write && position <= maxEveryPosition) {
		all = append(all, fmt.Sprintf("number %d in a row", position))
	}
	if size >= minSize {
		class := int64(minSize)
		for class <= size/sizeFactor {
			class *= sizeFactor
		}
		all = append(all, fmt.Sprintf("from %d KiB", class>>10))
	}
	return all
}
