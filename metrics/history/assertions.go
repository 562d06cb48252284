package history

import "fmt"

// The kinds of assertions, as the Antithesis SDKs name them.
const (
	AssertAlways      = "Always" // also AlwaysOrUnreachable
	AssertUnreachable = "Unreachable"
	AssertSometimes   = "Sometimes"
	AssertReachable   = "Reachable"
)

// Assertion is an assertion in the code of the service, with its results. It has none if it was only declared.
type Assertion struct {
	Kind    string `json:"kind"`
	Message string `json:"message"`
	Source  string `json:"source,omitempty"`  // FILE:LINE
	Held    bool   `json:"held,omitempty"`    // at least once
	Broken  bool   `json:"broken,omitempty"`  // at least once; never for coverage
	Details string `json:"details,omitempty"` // of its first failure
}

// IsCoverage reports whether the assertion marks a state that tests should reach, so that it cannot break.
func (a Assertion) IsCoverage() bool { return a.Kind == AssertSometimes || a.Kind == AssertReachable }

// String names the assertion and its source line.
func (a Assertion) String() string {
	text := fmt.Sprintf("%s %q", a.Kind, a.Message)
	if a.Source != "" {
		text += " at " + a.Source
	}
	if a.Details != "" {
		text += " with " + a.Details
	}
	return text
}

// NodeAssertions holds the assertions that a node reported during a cycle.
type NodeAssertions struct {
	Node     int         `json:"node"`
	Reported []Assertion `json:"reported,omitempty"`
	Error    string      `json:"error,omitempty"` // why some may be missing
}
