// Package client runs a lasting client: a program of the user that holds the connections of a real driver, and sends the requests
// of a workload through them. One process serves all sessions, so that a cycle starts one interpreter however many clients it has.
// docs/reference/clients.md describes the protocol.
package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"chaosctl/cluster"
)

// protocolVersion changes only if a client of the former version could misunderstand a request.
const protocolVersion = 1

// Limits of what a client writes.
const (
	maxMessage = 1 << 10 // as in cluster.WriteResult
	maxLog     = 16 << 20
)

// The operations of the protocol that need no more than a connection. The others belong to workload families.
const (
	opOpen   = "open"
	opClose  = "close"
	opReady  = "ready"
	opLeader = "leader"
)

// greeting is the first line of a client.
type greeting struct {
	Protocol   int      `json:"protocol"`
	Operations []string `json:"operations"`
}

type request struct {
	ID         int    `json:"id,omitempty"` // close has none, and gets no answer
	Op         string `json:"op"`
	Connection int    `json:"connection"`
	Node       int    `json:"node"`
	Args       []any  `json:"args,omitempty"`
}

// endpoint is the argument of open.
type endpoint struct {
	Host    string `json:"host"`
	Port    int    `json:"port"`
	Session int    `json:"session"`
}

type answer struct {
	ID      int             `json:"id"`
	Outcome string          `json:"outcome"`
	Reason  string          `json:"reason"` // of a refusal
	Error   string          `json:"error"`
	Value   json.RawMessage `json:"value"`

	AnsweredBy any `json:"answered_by"` // the number, name or address of a node; optional
}

// The outcomes and the reasons of refusals.
const (
	acknowledged = "acknowledged"
	refused      = "refused"
	unknown      = "unknown"

	notLeader = "not_leader"
	notFound  = "not_found"
	mismatch  = "mismatch"
)

// Codes of results. Without one, clients leave a node.
const (
	codeRefused    = 1
	codeNotOffered = -1
)

// protocolError is a line that the client must not write.
type protocolError struct{ error }

func (e protocolError) Unwrap() error { return e.error }

func badLine(line []byte, problem string) error {
	return protocolError{fmt.Errorf("the client wrote %.200q: %s", line, problem)}
}

func parseGreeting(line []byte) (greeting, error) {
	var g greeting
	switch err := json.Unmarshal(line, &g); {
	case err != nil || g.Protocol == 0:
		return g, badLine(line, `its first line must be such as {"protocol":1,"operations":["put","get","list"]}; other output belongs on stderr`)
	case g.Protocol != protocolVersion:
		return g, badLine(line, fmt.Sprintf("this chaosctl speaks protocol %d", protocolVersion))
	}
	return g, nil
}

func parseAnswer(line []byte) (answer, error) {
	var a answer
	switch err := json.Unmarshal(line, &a); {
	case err != nil || a.ID == 0:
		return a, badLine(line, "a response is a JSON object with id and outcome; other output belongs on stderr")
	case !slices.Contains([]string{acknowledged, refused, unknown}, a.Outcome):
		return a, badLine(line, "the outcome must be acknowledged, refused or unknown")
	case a.Reason != "" && (a.Outcome != refused || !slices.Contains([]string{notLeader, notFound, mismatch}, a.Reason)):
		return a, badLine(line, "only a refusal has a reason: not_leader, not_found or mismatch")
	}
	return a, nil
}

func (a answer) result() cluster.WriteResult {
	if a.Outcome == acknowledged {
		return cluster.WriteResult{Outcome: cluster.Acknowledged}
	}
	message := a.Error
	if message == "" {
		message = a.Outcome + " " + a.Reason
	}
	message = oneLine(message)
	if a.Outcome == unknown {
		return cluster.WriteResult{Err: errors.New(message)}
	}
	return cluster.WriteResult{
		Outcome: cluster.Refused, Code: codeRefused, Body: message,
		NotLeader: a.Reason == notLeader, NotFound: a.Reason == notFound, Mismatch: a.Reason == mismatch,
	}
}

// failure returns an error unless a request was acknowledged.
func failure(r cluster.WriteResult) error {
	if r.Outcome == cluster.Acknowledged || r.Err != nil {
		return r.Err
	}
	if r.NotLeader {
		return notLeaderError(r.Body)
	}
	return errors.New(r.Body)
}

// notLeaderError is cluster.ErrNotLeader in the words of the service.
type notLeaderError string

func (e notLeaderError) Error() string { return string(e) }

func (notLeaderError) Unwrap() error { return cluster.ErrNotLeader }
