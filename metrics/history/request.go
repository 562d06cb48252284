package history

import (
	"cmp"
	"time"
)

// Request is a request between two nodes, as the proxy has seen it. Its name has no values.
type Request struct {
	From   int      `json:"from"`
	To     int      `json:"to"`
	Name   string   `json:"name"`
	IsRead bool     `json:"read,omitempty"`
	Keys   []string `json:"keys,omitempty"` // of the operations that it mentions; a commit has those of the last write
	Took   []string `json:"took,omitempty"` // the keys in the response to a change

	Statement string `json:"statement,omitempty"` // of SQL, without its values
	TraceID   string `json:"trace_id,omitempty"`
	Port      uint16 `json:"port,omitempty"` // of the caller, which tells its connections apart

	Sent  time.Duration `json:"sent"`
	Ended time.Duration `json:"ended"` // with its response or its connection, or Never

	// Response is ResponseOK or ResponseError. It is empty if none has come while the caller waited.
	Response string `json:"response,omitempty"`
	// Outcome is as in RequestHit, if a fault has aimed at the request.
	Outcome string `json:"outcome,omitempty"`
	// IsAwaited means that its caller had waited for half the recovery limit when the cycle ended, and still kept the connection open.
	IsAwaited bool `json:"awaited,omitempty"`
}

// SQLite stands for the server of a request that leads from a node to itself.
const SQLite = "SQLite"

// OnlyRole stands for the caller of such a request in a cluster without roles.
const OnlyRole = "node"

// RequestName returns the name of a request between two nodes with their roles, as in "api → db: BEGIN".
func RequestName(roles Roles, from, to int, name string) string {
	if from == to {
		return cmp.Or(roles.Of(from).Name, OnlyRole) + " → " + SQLite + ": " + name
	}
	return roles.Of(from).Name + " → " + roles.Of(to).Name + ": " + name
}
