// Package profile describes what a service does while it works: its steps on files, its connections and its speed.
package profile

// Limits of the profile of a cycle, and of that of a search.
const (
	MaxSteps     = 500
	MaxLinks     = 200
	MaxRequests  = 300
	MaxFunctions = 3000
)

// Subject is the part of a profile that a cycle records.
type Subject int

// The subjects.
const (
	Nothing Subject = iota
	StepsAndLinks
	Functions
	Operations // links and requests, and a Survey
)

// Profile is the observed behaviour of a service. Roles are empty strings in a system without them.
type Profile struct {
	Steps           []Step           `json:"steps,omitempty"`
	Links           []Link           `json:"links,omitempty"`
	Requests        []Request        `json:"requests,omitempty"`
	Functions       []Function       `json:"functions,omitempty"`
	RestartMS       map[string]int64 `json:"restart_ms,omitempty"` // the fastest restart, by role
	WritesPerSecond int              `json:"writes_per_second,omitempty"`
	Survey          *Survey          `json:"survey,omitempty"`
	// Gaps say what could not be observed, and why.
	Gaps []string `json:"gaps,omitempty"`
	// Recording is that of a suite. It has values of the application, so the search takes it out before the record is stored.
	Recording []byte `json:"recording,omitempty"`
}

// TakeRecording removes the recording, and returns it. The receiver may be nil.
func (p *Profile) TakeRecording() (recording []byte) {
	if p != nil {
		recording, p.Recording = p.Recording, nil
	}
	return recording
}

// Phase is the situation of a node.
type Phase string

// The phases.
const (
	Load     Phase = "load"
	Failover Phase = "failover" // another node has ended
	Start    Phase = "start"    // on old data, until the node first sends something
	CatchUp  Phase = "catch-up" // after that
)

// Place is a call on files with similar names.
type Place struct {
	Role  string `json:"role,omitempty"`
	Phase Phase  `json:"phase"`
	Call  string `json:"call"`
	File  string `json:"file"` // a pattern
}

// Step says how often the nodes of a role have passed a place.
type Step struct {
	Place
	Count      int   `json:"count"`
	IntervalMS int64 `json:"interval_ms"` // the mean time between its bursts, on the node with the most
}

// Function is a function of a role's program that does not run while the service is idle or only read.
type Function struct {
	Role        string `json:"role,omitempty"`
	Work        string `json:"work"` // that first reached it: Load, or the name of an action
	Name        string `json:"name"`
	NeedsLeader bool   `json:"needs_leader,omitempty"`
}

// Link is the traffic that one role begins with another, or with itself.
type Link struct {
	From     string   `json:"from,omitempty"`
	To       string   `json:"to,omitempty"`
	Port     int      `json:"port,omitempty"` // 0 for UDP
	Protocol Protocol `json:"protocol"`
}

// Request stands for the requests from one role to another that differ only in their values.
type Request struct {
	From        string   `json:"from"`
	To          string   `json:"to"`
	Name        string   `json:"name"`     // a pattern
	Protocol    Protocol `json:"protocol"` // also grpc, postgres, mysql, redis, amqp, kafka, nats or mongodb
	Count       int      `json:"count"`
	IsHandshake bool     `json:"handshake,omitempty"` // only a new connection sends it
	IsRead      bool     `json:"read,omitempty"`
	IsOneWay    bool     `json:"one_way,omitempty"` // it has no response
	Errors      string   `json:"errors,omitempty"`  // those of server_error that it can get, with spaces between them
}

// Link names the roles, as in "api → db".
func (r Request) Link() string { return r.From + " → " + r.To }

func (r Request) String() string { return r.Link() + ": " + r.Name }

// Protocol is the protocol of a link.
type Protocol string

// The protocols.
const (
	HTTP Protocol = "http" // HTTP/1 without TLS
	TCP  Protocol = "tcp"
	UDP  Protocol = "udp"
)

// Targets names the places where the search means to break a service.
type Targets struct {
	Seen  []string `json:"seen,omitempty"`  // for the first time
	Tried []string `json:"tried,omitempty"` // by a fault that had an effect
}

// PromisePrefix begins the name of a target that tests a guarantee. The word of the guarantee follows.
const PromisePrefix = "promise "

// RequestPrefix begins the name of a target at a request. The request follows, and its outcome after the last ": ".
const RequestPrefix = "request "

// HangPrefix begins the name of a target at which one dependency hangs. Its role follows, and then ": " and a kind of fault.
const HangPrefix = "hang of "

// RacePrefix begins the name of a target at a pair of operations.
const RacePrefix = "race of "

// Silence is the target that any fault reaches which ends a connection without telling the caller.
const Silence = "a silent connection"

// FullGap is the gap of a profile that has reached a limit.
const FullGap = "no complete profile: it has reached its limit of steps or links"
