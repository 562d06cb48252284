// Package jepsen judges histories in the formats of Jepsen (jepsen.io), and writes the histories of cycles in one of them.
package jepsen

import (
	"context"
	"fmt"
	"io"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Model says what the operations of a history mean.
type Model string

// The models.
const (
	ListAppend  Model = "list-append"  // transactions on lists, as checked by Elle
	CASRegister Model = "cas-register" // reads, writes and compare-and-set on registers, as checked by Knossos
)

// Result is the verdict of a history.
type Result struct {
	Verdict    metrics.Verdict   `json:"verdict"`
	Reason     string            `json:"reason"`
	Model      Model             `json:"model"`
	Isolation  history.Isolation `json:"isolation,omitempty"`
	Operations int               `json:"operations"` // of clients; an invocation and its completion count once
	Witnesses  []metrics.Witness `json:"witnesses"`

	IgnoredReads int `json:"ignored_reads,omitempty"` // reads of nil from a register, which match every value
}

// Check reads a history in EDN or JSON and judges it. Only ListAppend has a level. The verdict is inconclusive if the deadline of
// ctx comes first. An error means that the history is damaged or not of the model, and names the line.
func Check(ctx context.Context, in io.Reader, model Model, level history.Isolation) (Result, error) {
	check := checkRegisters
	switch model {
	case ListAppend:
		check = func(ctx context.Context, in io.Reader) (Result, error) { return checkLists(ctx, in, level) }
	case CASRegister:
	default:
		return Result{}, fmt.Errorf("unknown model %q", model)
	}
	result, err := check(ctx, in)
	if err != nil && err == ctx.Err() { //nolint:errorlint // it is never wrapped
		result, err = Result{Verdict: metrics.Inconclusive, Reason: "the time limit ended the reading of the history"}, nil
	}
	result.Model, result.Witnesses = model, append([]metrics.Witness{}, result.Witnesses...)
	return result, err
}
