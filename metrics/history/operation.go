package history

import (
	"fmt"
	"math"
	"time"
)

// Outcome is the client's knowledge of the result of an operation. The zero value is Unknown.
type Outcome uint8

// The outcomes of an operation.
const (
	Unknown Outcome = iota // it may have taken effect: timeout, reset after sending, or the system's answer leaves it open
	OK                     // acknowledged by the system
	Refused                // it had no effect: refused, or never sent
)

var outcomeNames = [...]string{Unknown: "unknown", OK: "ok", Refused: "refused"}

func (o Outcome) String() string {
	if int(o) < len(outcomeNames) {
		return outcomeNames[o]
	}
	return fmt.Sprintf("outcome(%d)", uint8(o))
}

// OpKind is the kind of an operation. The zero value is Write.
type OpKind uint8

// The kinds of operations.
const (
	Write  OpKind = iota // store a value under a key, or change one field of its row
	Delete               // remove a key
	Read                 // return the value of a key
)

var kindNames = [...]string{Write: "write", Delete: "delete", Read: "read"}

func (k OpKind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("kind(%d)", uint8(k))
}

// Operation is one request as seen by its client. Times of events that did not happen are Never.
type Operation struct {
	Index        int    // position in the cycle, from 0
	Process      int    // the client; a client runs one operation at a time
	Node         int    // the node that the request was sent to
	Kind         OpKind //
	Namespace    string // empty means the history's main namespace
	Key          string
	Hash         string        // ContentHash of the value written or read, or HashFields; empty if deleted or absent
	Expected     string        // of a conditional write: the hash of the value that it replaces; else empty
	Scheduled    time.Duration // planned start in an open loop; 0 in a closed loop
	Invoked      time.Duration // the client began
	Sent         time.Duration // the last byte was sent, or Never
	Returned     time.Duration // the client stopped waiting
	Outcome      Outcome       //
	QuorumNotMet bool          // the system reported too few copies; the outcome is Unknown
	NotFound     bool          // the node had no such row, perhaps because of a concurrent delete; the outcome is Refused
	Mismatch     bool          // a conditional write found another value than Expected; the outcome is Refused
	Code         int           // status code of the answer; 0 without an answer
	ID           string        // id assigned by the system
	Acks         int           // copies reported by the answer
	Error        string        // the client's error if there was no answer
	Probe        bool          // it was not planned: it keeps clients active, or ends the workload
	Data         string        // request and answer in the terms of the workload's family, usually JSON; empty for rows
	Routed       bool          // a driver chose the node and did not name it, so Node may not have got the request
	Version      int64         // of the row that was written or read; 0 for none
}

// Never is the time of events that did not happen.
const Never time.Duration = -1

// Unbounded is later than every time of a history.
const Unbounded time.Duration = math.MaxInt64

// Latency returns how long the client waited. In an open loop it counts from the planned start, so that
// a stall delays every operation that was due during it (no coordinated omission).
func (o *Operation) Latency() time.Duration {
	if o.Scheduled > 0 {
		return o.Returned - o.Scheduled
	}
	return o.Returned - o.Invoked
}

// ContainedIn reports whether the operation began and ended in [from, to].
func (o *Operation) ContainedIn(from, to time.Duration) bool {
	return o.Invoked >= from && o.Returned != Never && o.Returned <= to
}

// Overlaps reports whether the operation was in progress at some time of [from, to].
func (o *Operation) Overlaps(from, to time.Duration) bool {
	return o.Invoked != Never && o.Invoked <= to && (o.Returned == Never || o.Returned >= from)
}

// EffectUntil returns the latest time at which the operation may have taken effect: Never if it failed,
// and Unbounded if its outcome is unknown.
func (o *Operation) EffectUntil() time.Duration {
	switch {
	case o.Outcome == Refused:
		return Never
	case o.Outcome == Unknown, o.Returned == Never:
		return Unbounded
	}
	return o.Returned
}

// IsServerError reports whether an operation of an application surely failed for another reason than a decision, such as a lack of money.
func (o *Operation) IsServerError() bool {
	const firstServerError = 500
	return o.Outcome != OK && !o.NotFound && !o.Mismatch && (o.Outcome == Unknown || o.Code >= firstServerError || o.Kind == Read && o.Code == 0)
}
