package history

import "time"

// Providers compares what operations have created at the external roles under a fault with what undisturbed ones create. It has the
// names of requests, and nothing of their bodies.
type Providers struct {
	// Compared counts the operations that have created an object while a fault acted.
	Compared int      `json:"compared"`
	Repeats  []Repeat `json:"repeats,omitempty"`
}

// Repeat is an operation that has had more effects at one route than each of its attempts has without a fault.
type Repeat struct {
	Kind  RepeatKind `json:"kind"`
	Route string     `json:"route"` // as RequestName returns it
	// Provider is the role at the end of the route.
	Provider string `json:"provider"`
	// Operation and Key are empty if only equal requests show that the work is the same.
	Operation string        `json:"operation,omitempty"`
	Key       string        `json:"key,omitempty"`
	Found     int           `json:"found"`
	Usual     int           `json:"usual"` // for as many attempts
	First     time.Duration `json:"first"` // the start of its first request
	// Decided is when a fault lost the response that led to the repeat. Without such a fault, it is the start of the last request.
	Decided time.Duration `json:"decided"`
}

// RepeatKind says what the requests of a route create.
type RepeatKind string

// The kinds of repeats. Only that of an object fails its cycle.
const (
	RepeatedObject  RepeatKind = "object"
	RepeatedMessage RepeatKind = "message" // a mail, or a message for a queue
	RepeatedRequest RepeatKind = "request" // its responses do not show what it has created
)

// Duplicate returns the first repeat that fails the cycle, or nil. The receiver may be nil.
func (p *Providers) Duplicate() *Repeat {
	if p == nil {
		return nil
	}
	for i := range p.Repeats {
		if p.Repeats[i].Kind == RepeatedObject {
			return &p.Repeats[i]
		}
	}
	return nil
}
