package history

import "encoding/json"

// Watches is the family of workloads that change keys while watchers follow the changes. The Data of a Write is its value, which is
// unique, and a key has at most one Delete. The Version of a change is its position, if that is known. The Data of a Read is a WatchBatch.
const Watches = "watches"

// Pushed is the ID of a Read whose data the node may have sent before the operation began.
const Pushed = "pushed"

// WatchEvent is a change at its position in the feed. Without a key it is a progress mark: no event up to that position will follow.
type WatchEvent struct {
	Position int64  `json:"position"`
	Key      string `json:"key,omitempty"`
	Value    string `json:"value,omitempty"`
	Deleted  bool   `json:"deleted,omitempty"`
}

// WatchBatch holds the next events that a watcher has received. If its operation has the ID FinalRead, the watcher has waited during
// that operation for all acknowledged changes.
type WatchBatch struct {
	Watcher int `json:"watcher"`
	// StartsAfter begins a subscription, which lasts over reconnections. The next one begins when a position is too old.
	StartsAfter *int64 `json:"starts_after,omitempty"`
	// MayRepeat is set with StartsAfter if the feed promises only at-least-once delivery.
	MayRepeat bool         `json:"may_repeat,omitempty"`
	Events    []WatchEvent `json:"events,omitempty"`
}

// String returns the batch as Operation.Data.
func (b WatchBatch) String() string {
	text, _ := json.Marshal(b) // strings and numbers cannot fail
	return string(text)
}
