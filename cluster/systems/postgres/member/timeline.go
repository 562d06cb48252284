package member

import "slices"

// position is a place in the write-ahead log, in bytes.
type position uint64

// reign is the time in which one member was the primary.
type reign struct {
	Term  int      `json:"term"`
	Start position `json:"start"` // the end of the log that its primary took over
}

// upTo returns the reigns with records before the given end of a log.
func upTo(reigns []reign, end position) []reign {
	n := len(reigns)
	for n > 0 && reigns[n-1].Start >= end {
		n--
	}
	return reigns[:n]
}

// continues reports whether a log with these reigns and this end is the beginning of the log of the primary.
func continues(primary, reigns []reign, end position) bool {
	known := upTo(reigns, end)
	if len(known) > len(primary) || !slices.Equal(known, primary[:len(known)]) {
		return false
	}
	return len(known) == len(primary) || end <= primary[len(known)].Start
}

// isBehind reports whether the first log lacks records that the second one may have.
func isBehind(a []reign, aEnd position, b []reign, bEnd position) bool {
	aTerm, bTerm := lastTerm(upTo(a, aEnd)), lastTerm(upTo(b, bEnd))
	return aTerm < bTerm || aTerm == bTerm && aEnd < bEnd
}

func lastTerm(reigns []reign) int {
	if len(reigns) == 0 {
		return 0
	}
	return reigns[len(reigns)-1].Term
}
