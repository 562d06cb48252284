package request

import (
	"slices"
	"time"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/stream"
)

// Place is a key of a description that holds requests.
type Place string

// The places.
const (
	Init        Place = "init"
	FormCluster Place = "form_cluster"
	Ready       Place = "ready"
	Setup       Place = "setup"
	AfterStart  Place = "after_start"
	Login       Place = "login"
	Write       Place = "write"
	WriteStep   Place = "write steps"
	Delete      Place = "delete"
	Swap        Place = "swap"
	Read        Place = "read"
	ReadAll     Place = "read_all"
	Leader      Place = "leader"
	Declare     Place = "declare"
	Produce     Place = "produce"
	Poll        Place = "poll"
	Commit      Place = "commit"
	Events      Place = "events"
	Position    Place = "position"
	Acquire     Place = "acquire"
	Renew       Place = "renew"
	Release     Place = "release"
	Operation   Place = "operations"
	Invariant   Place = "invariants"
	Driver      Place = "drivers"
	Inject      Place = "inject"
	Evidence    Place = "evidence"
	Heal        Place = "heal"
	Action      Place = "actions"
	Leave       Place = "leave"
	Join        Place = "join"
	Health      Place = "health"
	Cleanup     Place = "cleanup"
)

// The lists of operations that the conditions of an invariant get.
const (
	AckedList   = "$acked"
	RefusedList = "$refused"
	UnknownList = "$unknown"
)

// OperationVariable is the entry of the lists that an invariant with each reads back.
const OperationVariable = "$operation"

// Lists returns the names of these lists.
func Lists() []string { return []string{AckedList, RefusedList, UnknownList} }

// Rules are the properties of a place.
type Rules struct {
	Place     Place
	Finds     string        // the value that result extracts; if it is empty, result means expect
	Variables []string      // of templates, beside those that every place has
	Timeout   time.Duration // the default; with 0, the caller decides
	OnNode    bool          // a command runs where the node runs, instead of where the clients run
	IsClient  bool          // it logs in before its first request; other places do so after a 401

	category    category
	isRead      bool     // it may be sent again if the server has just closed an idle connection
	keepsEnd    bool     // a command may print without end, and only the end is kept
	maxResponse int      // in bytes; 0 for bounded.MaxAnswer
	mismatches  []string // the statuses that stand in for mismatch or too_old
}

// category groups the places whose conditions and errors are treated alike.
type category int

const (
	// In a plain place, stored descriptions may have a result that extracts nothing.
	plain category = iota
	// In a step, only the first output of result counts. Errors quote the end of the output.
	step
	// In an operation, every program must compile.
	operation
	// In an invariant, conditions must compile too. They get the Lists, and must be true or false.
	invariant
)

// Places returns the rules of all places.
func Places() []Rules {
	const (
		askTimeout    = time.Second     // the node may be cut off
		memberTimeout = 3 * time.Second // another node is asked after it
		faultTimeout  = 5 * time.Second
		loginTimeout  = 5 * time.Second // hashing a password is slow by design
		driverTimeout = time.Minute
		bulkTimeout   = 10 * time.Second // for all data of a node
	)
	ofFault := []string{"Params", "For", "PID"}
	ofMember := []string{"Member"}
	ofLease := []string{"Key", "Owner", "TTL", "Token"}
	notHeld := []string{"404", "409", "410", "423"}
	return []Rules{
		{Place: Init, OnNode: true, category: step},
		{Place: FormCluster},
		{Place: Ready, Timeout: askTimeout},
		{Place: Setup, OnNode: true, category: step},
		{Place: AfterStart, OnNode: true, category: step},
		{Place: Login, Timeout: loginTimeout, category: operation},
		{Place: Write, IsClient: true, Variables: []string{"Key", "Value"}},
		{Place: WriteStep, IsClient: true, Variables: []string{"Key", "Value"}, category: operation},
		{Place: Delete, IsClient: true, Variables: []string{"Key"}},
		{Place: Swap, IsClient: true, Variables: []string{"Key", "Value", "Expected"}},
		{Place: Read, IsClient: true, Finds: "the value", Variables: []string{"Key"}, isRead: true},
		{Place: ReadAll, IsClient: true, Finds: "the rows", Variables: []string{"Prefix", "Page", "Offset", "Next"}, isRead: true, maxResponse: bounded.MaxPage},
		{Place: Leader, Finds: "the leader", Timeout: askTimeout},
		{Place: Declare, IsClient: true, Variables: []string{"Queue"}},
		{Place: Produce, IsClient: true, Finds: "the offset", Variables: []string{"Queue", "Partition", "Value"}},
		{Place: Poll, IsClient: true, Finds: "the records", Variables: []string{"Queue", "Group", "Consumer"}},
		{Place: Commit, IsClient: true, Variables: []string{"Queue", "Group", "Consumer", "Partition", "Offset"}},
		{
			Place: Events, IsClient: true, Finds: "the events", Variables: []string{"Prefix", "Position"}, category: operation,
			isRead: true, maxResponse: stream.MaxMessage, mismatches: []string{"410"},
		},
		{Place: Position, IsClient: true, Finds: "the position", category: operation, isRead: true},
		{
			Place: Acquire, IsClient: true, Finds: "the fencing token", Variables: []string{"Key", "Owner", "TTL"}, category: operation,
			mismatches: []string{"409", "423"},
		},
		{Place: Renew, IsClient: true, Finds: "true or false", Variables: ofLease, category: operation, mismatches: notHeld},
		{Place: Release, IsClient: true, Finds: "true or false", Variables: ofLease, category: operation, mismatches: notHeld},
		{Place: Operation, IsClient: true, Variables: []string{"Key", "Value"}, category: operation},
		{Place: Invariant, IsClient: true, Variables: []string{"Key", "Value", "Page", "Offset", "Next"}, Timeout: bulkTimeout, category: invariant},
		{Place: Driver, IsClient: true, Timeout: driverTimeout, category: step, keepsEnd: true},
		{Place: Inject, Variables: ofFault, Timeout: faultTimeout, OnNode: true, category: step},
		{Place: Evidence, Variables: ofFault, Timeout: faultTimeout, OnNode: true, category: step},
		{Place: Heal, Variables: ofFault, Timeout: faultTimeout, OnNode: true, category: step},
		{Place: Action, OnNode: true, category: step},
		{Place: Leave, Variables: ofMember, Timeout: memberTimeout, OnNode: true, category: step},
		{Place: Join, Variables: ofMember, Timeout: memberTimeout, OnNode: true, category: step},
		{Place: Health, category: step},
		{Place: Cleanup, IsClient: true, Variables: []string{"Prefix"}, Timeout: bulkTimeout, category: step},
	}
}

func rulesOf(p Place) Rules {
	all := Places()
	return all[slices.IndexFunc(all, func(r Rules) bool { return r.Place == p })]
}

// lacks reports whether only other places have a variable.
func (r Rules) lacks(variable string) bool {
	has := func(other Rules) bool { return slices.Contains(other.Variables, variable) }
	return !has(r) && slices.ContainsFunc(Places(), has)
}
