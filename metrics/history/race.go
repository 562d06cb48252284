package history

import (
	"net/http"
	"time"
)

// OperationStep is one step of an application's operation.
type OperationStep struct {
	Operation string `json:"operation"`
	Number    int    `json:"step"` // from 1
}

// Pair has two steps that may race. The first is held at one of its requests while the second runs.
type Pair struct {
	First  OperationStep `json:"first"`
	Second OperationStep `json:"second"`
	// Shared counts the steps that only the first operation sends. The second goes on from their values, and so acts on the same object.
	Shared int `json:"shared,omitempty"`
	// IsOtherClient gives the second operation its own user and key. Otherwise it has the session and the key of the first.
	IsOtherClient bool `json:"other_client,omitempty"`
}

// IsTwice reports whether both send the very same request, as after a double click.
func (p Pair) IsTwice() bool { return p.First == p.Second && !p.IsOtherClient }

// DescribeSecond names the second operation in a sentence about the first, as in "a second pay".
func (p Pair) DescribeSecond() string {
	switch {
	case p.IsTwice():
		return "a second " + p.Second.Operation
	case p.IsOtherClient:
		return "another client's " + p.Second.Operation
	}
	return p.Second.Operation
}

// Racer is the step of one operation in a run of a Pair.
type Racer struct {
	Key            string        `json:"key"`
	Index          int           `json:"index"` // in Operations
	IsAcknowledged bool          `json:"acknowledged"`
	Code           int           `json:"status,omitempty"`
	Began          time.Duration `json:"began"` // 0 if it was not sent
	Ended          time.Duration `json:"ended"`
}

// HasError reports whether the step got a server error or no response. It may then have had its effect.
func (r Racer) HasError() bool {
	return r.Began > 0 && !r.IsAcknowledged && (r.Code == 0 || r.Code >= http.StatusInternalServerError)
}

// Race is a run of a Pair in which a request of the first step was held.
type Race struct {
	Pair

	Request  string        `json:"request"` // with its roles
	Held     time.Duration `json:"held"`
	Released time.Duration `json:"released"`
	Racers   [2]Racer      `json:"racers"`
}

// ServerError returns the status of a step that got a server error, or 0.
func (r Race) ServerError() int {
	for _, step := range r.Racers {
		if step.HasError() && step.Code != 0 {
			return step.Code
		}
	}
	return 0
}

// Races is the evidence of a fault that has tried the races of a Pair.
type Races struct {
	// Last is the last race, which has done any damage.
	Last Race `json:"last"`
	// Errors has the races in which a step got a server error that no serial order gives, once for each status.
	Errors []Race `json:"errors,omitempty"`
}
