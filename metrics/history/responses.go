package history

import "time"

// ResponseCheck counts the successful responses to one request of a description, and those of them that missed a condition.
type ResponseCheck struct {
	Request string `json:"request"` // its key in the description, such as operations.order
	// Always is set for the condition always, which no fault excuses. Otherwise, a response that misses it is only a failed request.
	Always    bool `json:"always,omitempty"`
	Responses int  `json:"responses"`
	Wrong     int  `json:"wrong"`
	// Problem says why the condition could not be applied to a response.
	Problem string `json:"problem,omitempty"`

	// Of the first wrong response:
	Node  int           `json:"node,omitempty"`
	At    time.Duration `json:"at,omitempty"`
	Error string        `json:"error,omitempty"` // it quotes the condition and the response
}

// UnrecognizedMiss is the result of a read of an unwritten key, which the description did not take for "not found".
type UnrecognizedMiss struct {
	IsValue bool   `json:"is_value,omitempty"` // it counts as a value; otherwise, as a failed request
	Detail  string `json:"detail"`
}
