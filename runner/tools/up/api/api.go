// Package api has the messages of the HTTP API of chaosctl up, and its client.
package api

import "chaosctl/metrics/evidence"

// URLVariable is the environment variable with the address of the API. Its path is the credential.
const URLVariable = "CHAOS_URL"

// Cluster describes the running nodes.
type Cluster struct {
	Nodes   []Node `json:"nodes"`
	Primary *int   `json:"primary"` // nil while the system names no leader
}

// Node keeps its addresses through restarts and resets.
type Node struct {
	Node     int    `json:"node"`
	Role     string `json:"role"`
	Host     string `json:"host"`
	Port     int    `json:"port"`     // 0 without one
	Address  string `json:"address"`  // empty without a port
	Loopback string `json:"loopback"` // for programs of the host; empty without a port
	Running  bool   `json:"running"`
	Log      string `json:"log"`
}

// Traffic lists the requests that the links of a cluster have carried.
type Traffic struct {
	Links []Link `json:"links"`
}

// Link leads from a caller to a node. The command follows the last node.
type Link struct {
	From     int       `json:"from"`
	FromRole string    `json:"from_role"`
	To       int       `json:"to"`
	ToRole   string    `json:"to_role"`
	Requests []Request `json:"requests"`
	Limits   []string  `json:"limits,omitempty"` // why some have no names
}

// Request counts the requests with one name, at which a fault can aim.
type Request struct {
	Name        string `json:"name"`
	Protocol    string `json:"protocol"`
	Count       int    `json:"count"`
	IsRead      bool   `json:"read"`
	IsHandshake bool   `json:"handshake"` // only a new connection sends it
}

// Served is the output of chaosctl up --serve.
type Served struct {
	Env map[string]string `json:"env"` // the variables that a command would get
	// Routes has the address of a node for each port of localhost, and for the name of each Unix socket, that stands for it. That
	// address is empty if no single node can be reached there.
	Routes map[string]string `json:"routes"`
	Guard  Guard             `json:"guard"`
}

// Guard says which servers the tests may reach. Only the package for pytest uses it.
type Guard struct {
	IsOff   bool     `json:"off"`
	Allowed []string `json:"allowed,omitempty"` // the values of --allow
	Own     []string `json:"own"`               // the addresses of the cluster
}

// Started is the response to the start of some faults.
type Started struct {
	ID     string   `json:"id"`
	Faults []Effect `json:"faults"` // so far
	// DurationMS is the time after which all of them end by themselves, or 0.
	DurationMS int64 `json:"duration_ms"`
	// Steps is set if the heal waits for their steps, as for those of a rolling restart.
	Steps bool `json:"steps"`
}

// Evidence is the response to a heal.
type Evidence struct {
	Effective bool     `json:"effective"` // all faults were
	Faults    []Effect `json:"faults"`
	Down      []int    `json:"down"` // the nodes that do not run afterwards
}

// Effect is the evidence of one fault.
type Effect struct {
	Fault      string                  `json:"fault"`
	Nodes      []int                   `json:"nodes"`
	Effective  bool                    `json:"effective"`
	Reason     string                  `json:"reason,omitempty"`
	Limit      string                  `json:"limit,omitempty"`
	DurationMS float64                 `json:"duration_ms"`
	Facts      map[string]int64        `json:"facts"`
	Point      string                  `json:"point,omitempty"`
	Requests   []evidence.RequestHit   `json:"requests,omitempty"`
	Unsynced   []evidence.UnsyncedFile `json:"unsynced,omitempty"`
}

// Code names a kind of error.
type Code string

// The codes of errors.
const (
	BadRequest  Code = "bad_request"
	Forbidden   Code = "forbidden"
	NotFound    Code = "not_found"
	Unsupported Code = "unsupported"
	NoTarget    Code = "no_target"
	NoEffect    Code = "no_effect"
	Crashed     Code = "crashed"
	NotReady    Code = "not_ready"
	Unhealed    Code = "unhealed"
	Internal    Code = "internal"
)

// Error is the body of every response with a status other than 200.
type Error struct {
	Code     Code      `json:"code"`
	Message  string    `json:"error"`
	Evidence *Evidence `json:"evidence,omitempty"` // of a heal
}

func (e *Error) Error() string { return e.Message }
