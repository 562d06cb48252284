package history

import "encoding/json"

// Locks is the family of workloads that acquire, renew and release locks with leases. The Key of an operation is the lock, and its Data
// a LockEvent. Mismatch means that the lock was taken, or that the owner no longer had it. The acquisitions that wait at the end for
// abandoned locks have the ID FinalRead.
const Locks = "locks"

// LockEvent is a request for a lock.
type LockEvent struct {
	Type  LockEventType `json:"type"`
	Owner string        `json:"owner"` // unique for each attempt to acquire
	TTLMS int64         `json:"ttl_ms"`
	Token *int64        `json:"token,omitempty"` // the fencing token of an acquisition, if the service has them
}

// LockEventType says what a request asks for.
type LockEventType string

// The types of requests.
const (
	Acquire LockEventType = "acquire"
	Renew   LockEventType = "renew"
	Release LockEventType = "release"
)

// String returns the event as Operation.Data.
func (e LockEvent) String() string {
	text, _ := json.Marshal(e) // strings and numbers cannot fail
	return string(text)
}
