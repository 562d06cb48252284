package fault

import (
	"fmt"
	"slices"

	"chaosctl/internal/input/faultexpr"
)

// Weight says how often the search uses a kind beyond its tactics.
type Weight int

// The weights.
const (
	Occasional Weight = iota // such kinds take turns in random overlaps
	Common                   // it also joins the other kinds there, because it is behind many known bugs
	Intensive                // it is also repeated on its own, because it draws from hundreds of places
)

// Tactic is a way in which the search uses a kind on each target of one type.
type Tactic struct {
	Target TargetType `json:"target"`
	// Params are valid parameters of the kind, such as "when=after", or "" for the defaults.
	Params string `json:"params,omitempty"`
	// Variants are further parameters. Successive tries on one target take them in turn.
	Variants []string `json:"variants,omitempty"`
	// BestAt names the calls at whose steps the tactic comes before others, such as "rename". The most suitable call is first.
	BestAt []string `json:"best_at,omitempty"`
}

// TargetType is a type of place where a service can break. The search sets the first parameter that selects nodes, and those that are
// named below if the kind accepts them.
type TargetType string

// The targets that come from the profile of a service.
const (
	OnStep         TargetType = "step"          // a step on a file: call, file, n, during, away, wait, down, for
	OnUnsyncedSend TargetType = "unsynced-send" // a message while a file is not synced: the same parameters
	OnFunction     TargetType = "function"      // a function that only one kind of work reaches: function, n, wait, down
	OnLink         TargetType = "link"          // the TCP connections from one role to another: peers, direction, for
	OnHTTPLink     TargetType = "http-link"     // a link with HTTP/1 requests: the same parameters
	OnTimeout      TargetType = "timeout"       // a link, for longer than its caller waits: the same parameters
)

// The targets at each request that one role sends to another.
const (
	OnRequest     TargetType = "request"      // the caller learns the outcome at once: request, peers, direction, count, nth, reconnect, wait, for
	OnHTTPRequest TargetType = "http-request" // such a request of HTTP: the same parameters
	OnSlowRequest TargetType = "slow-request" // the caller must wait: the same parameters
	OnCaller      TargetType = "caller"       // the node that has sent it: request, peers, nth, wait, for or down
)

// OnFallibleRequest is each error with which a server can respond to a request: error, and the parameters of OnRequest. The search uses a
// kind with only such tactics nowhere else.
const OnFallibleRequest TargetType = "fallible-request"

// OnCommit is each commit of SQLite: request, nth, wait, for or down. The search uses a kind with only such tactics nowhere else.
const OnCommit TargetType = "commit"

// OnPair is each pair of steps that may race. The search uses a kind with only such tactics nowhere else.
const OnPair TargetType = "pair"

// The targets that come from the description of a service.
const (
	OnRole  TargetType = "role"  // a node of each role: for
	OnDisk  TargetType = "disk"  // a node of each role with data, which crashes afterwards: for
	OnLease TargetType = "lease" // a node of each role, for longer than the recovery limit: for
)

// The targets that test promises.
const (
	OnRestart TargetType = "restart" // the kind ends nodes, which keep their data: down
	OnSync    TargetType = "sync"    // it also removes what they have not synced: down
	OnAbsence TargetType = "absence" // it keeps a node from the others: for or down
	OnRejoin  TargetType = "rejoin"  // it removes the data of one node
	OnStall   TargetType = "stall"   // it keeps the leader from its work, until leases have run out: for
)

func targetTypes() []TargetType {
	return []TargetType{
		OnStep, OnUnsyncedSend, OnFunction, OnLink, OnHTTPLink, OnTimeout,
		OnRequest, OnHTTPRequest, OnSlowRequest, OnCaller, OnFallibleRequest, OnCommit, OnPair,
		OnRole, OnDisk, OnLease, OnRestart, OnSync, OnAbsence, OnRejoin, OnStall,
	}
}

func (k Kind) checkTactics() error {
	if k.Weight < Occasional || k.Weight > Intensive {
		return fmt.Errorf("the weight %d is not from %d to %d", k.Weight, Occasional, Intensive)
	}
	for _, t := range k.Tactics {
		if !slices.Contains(targetTypes(), t.Target) {
			return fmt.Errorf("the target %q is not one of %v", t.Target, targetTypes())
		}
		for _, variant := range append([]string{""}, t.Variants...) {
			if _, err := Parse([]Kind{k}, faultexpr.Join(k.Spec.Name, t.Params, variant)); err != nil {
				return fmt.Errorf("the tactic for the target %s: %w", t.Target, err)
			}
		}
	}
	return nil
}
