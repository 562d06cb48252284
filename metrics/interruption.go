package metrics

import (
	"strings"

	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

// Interruption is the request to which a failure has been traced, and what a fault did to it.
type Interruption struct {
	Request   string `json:"request"`             // with its roles, as in "api → db: COMMIT after INSERT INTO charges"
	Outcome   string `json:"outcome"`             // as in history.RequestHit, or the kind of fault that has hit its caller
	Operation string `json:"operation,omitempty"` // the name of the one that has caused the request, if that is known

	// Of the cycle in which it was hit:
	Fault string      `json:"fault,omitempty"` // with its parameters
	Key   string      `json:"key,omitempty"`   // of that operation
	Steps []TraceStep `json:"steps,omitempty"`
	// TraceID is that of the hit, or else the first one of the operation.
	TraceID string `json:"trace_id,omitempty"`
	// Race is set if the request was held while a second operation ran.
	Race *history.Race `json:"race,omitempty"`
}

// TraceStep is one of the requests that the operation of an Interruption has caused, around the one that was hit.
type TraceStep struct {
	AtMS    float64 `json:"at_ms"`
	Request string  `json:"request"`
	Outcome string  `json:"outcome,omitempty"` // empty if it got an ordinary response
	IsHit   bool    `json:"hit,omitempty"`

	IsSecond  bool   `json:"second,omitempty"`    // it belongs to the second operation of a race
	Statement string `json:"statement,omitempty"` // as in history.Request
}

// Condition returns the words before and after the request in a title, such as "if the response to" and "is lost".
func (i Interruption) Condition() (before, after string) {
	const response = "if the response to"
	if i.Race != nil {
		return "if " + i.Race.DescribeSecond() + " runs before", ""
	}
	switch i.Outcome {
	case "race":
		return "if a second one runs before", ""
	case "request lost":
		return "if", "is lost"
	case "request held":
		return "if", "arrives late"
	case "response lost":
		return response, "is lost"
	case "response cut in half":
		return response, "is cut in half"
	case "response held":
		return response, "is late"
	case "response never sent":
		return response, "never comes"
	case "HTTP error without delivery":
		return "if", "gets an HTTP error"
	case "HTTP error after delivery":
		return "if", "is delivered, but gets an HTTP error"
	case "kill":
		return "if the caller is killed before the response to", ""
	case "sqlite_kill":
		return "if the caller is killed at", ""
	case "I/O error":
		return "if", "gets an I/O error"
	case "stop":
		return "if the caller is stopped before the response to", ""
	case "pause":
		return "if the caller is paused before the response to", ""
	}
	if name, isError := strings.CutPrefix(i.Outcome, "server error "); isError {
		return "if", "gets the server error " + name
	}
	return "if", "is interrupted"
}

// String returns the end of a title.
func (i Interruption) String() string {
	before, after := i.Condition()
	return strings.TrimSpace(before + " " + i.Request + " " + after)
}

// interruptedBy returns the symptom as traced to a request. The title gains the request and its outcome, as in "... if the response to
// api → db: COMMIT is lost". For an invariant, the operation joins the scope and begins the title, if it is known: two operations may
// send requests with one name. The signature stays. The request explains the failure, so the symptom no longer blames a role or a disk.
func (s Symptom) interruptedBy(i Interruption) Symptom {
	s.Interruption = &i
	s.Candidates = nil
	s.Met = nil
	s.Awaited = nil
	s.Role = ""
	s.PowerCut = nil
	if s.Disk != "" {
		s.Disk = failure.IntactDisk
	}
	if s.isOfInvariant() && i.Operation != "" && !s.hasQuietRole() {
		s.Operation = failure.Operation(i.Operation)
		s.Title = s.Operation + failure.Breaks + s.Checker
	}
	if s.Checker == AllOrNothingCheck && i.Operation != "" {
		s.Operation = failure.Operation(i.Operation)
	}
	s.Title += " " + i.String()
	s.Request = failure.Request(i.Request)
	if i.Race != nil { // one race shows at several holds, and is another bug than a fault at any of them
		s.Request = failure.RaceWith(i.Race.First.Number, i.Race.Second.Operation, i.Race.Second.Number)
	}
	return s.withoutAge()
}

// withoutAge forgets which writes are lost, because a request explains that. A surplus is another bug than a loss, so it stays.
func (s Symptom) withoutAge() Symptom {
	if s.Writes != failure.SurplusWrites {
		s.Writes = ""
	}
	return s
}

func (s Symptom) hasQuietRole() bool { return s.Stall != nil && len(s.Stall.Roles) > 0 }
