// Package system defines a system under test: how to reach it, what it guarantees, and which faults it can take.
package system

import (
	"context"
	"io"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/metrics/history"
)

// Kind is a replicated service in one configuration.
type Kind struct {
	Name    string
	Summary string // one line
	Program string // that runs a node; empty if the adapter needs no path
	Package string // of Debian, with the program

	// VersionCommand prints the version in its first line. By default, it is Program with the argument --version.
	VersionCommand []string

	// Weakness says which guarantee the system itself does not claim, and why. Campaigns check it anyway.
	Weakness     string
	Defaults     Defaults
	Campaign     Campaign
	Capabilities []Capability
	// Unconfirmed lists the Capabilities that the system may or may not have. A fault that needs one runs only if the user names it.
	Unconfirmed []Capability
	Log         LogPatterns
	Settings    []Setting // that users can change with --set
	// Roles divides the nodes into groups, and fixes their number. Without roles, all nodes are alike.
	Roles history.Roles

	// Actions are the maintenance that schedules can run beside faults.
	Actions []Action

	// ReadsSingleKeys means that the service cannot list its keys, so that the adapter reads them one by one.
	ReadsSingleKeys bool

	// Routed means that a driver chooses the node of a request. The adapter may report that node with load.AnsweredBy.
	Routed bool
	// Sharded means that a node holds and lists only its own keys. Defaults.Copies is then the number of copies of one key.
	Sharded bool

	// Unstated lists the keys that the description of the system could add, and that may explain a failure.
	Unstated []string

	// IsConfined is set if the processes of the system must be kept from the files and the servers of the host.
	IsConfined bool
	// Notes tell the user what differs from the files that describe the system.
	Notes []string

	// Isolation is the level that transactions are checked for, unless the user chooses one; empty for serializable.
	Isolation history.Isolation

	// ReadTimeout bounds one full read of one node; 0 selects the default.
	ReadTimeout time.Duration
	// OtherTimeouts is the sum of all further times for which the adapter may wait, such as for a test suite. A cycle that makes no
	// progress for several times all its limits counts as hung.
	OtherTimeouts time.Duration

	// Port returns the port on which a node answers HTTP requests, such as those of a fault file. It may be nil.
	Port func(node int) int

	// OpenPorts returns the TCP ports at the address of a node that need no password. On other machines, only the hosts of the campaign
	// can connect to them. It may be nil.
	OpenPorts func(node int) []int

	// NamedPorts has ports by the names that faults accept for them. It may be nil.
	NamedPorts map[string][]int

	// Programs are those that the adapter starts with cluster.Self.
	Programs []cluster.Program

	// Open returns an adapter with connections of its own. For the workloads of the family rows, it is a cluster.System.
	Open func(Options) cluster.Server
	// Operations and Invariants name those of a described application.
	Operations, Invariants []string
	// Images names the container images of a described service. A campaign fetches them before it starts.
	Images []string
	// BuildImage is called before an image is first fetched, and builds it if it has sources. It may be nil.
	BuildImage func(ctx context.Context, name string, progress io.Writer) error
	// Preflight returns an error if the nodes cannot run on a host. A campaign calls it before its first cycle. It may be nil.
	Preflight func(ctx context.Context, host lab.Host) error

	// Regressions is the absolute path of a folder with reproducers, which a campaign without named faults runs first. It may be empty.
	Regressions string
	// Known lists the failures that neither fail nor stop a campaign.
	Known []KnownFailure
	// Drivers names the commands that test a described application.
	Drivers []string
	// HasSweptDrivers is set if the search may give the calls of drivers faults, and HasTestCommand if one of them is the command after --.
	HasSweptDrivers, HasTestCommand bool

	// Binding says how a node listens, or why it cannot run without a sandbox. It may be nil if each node listens only at its address.
	Binding func(node int) (Binding, error)

	// OtherWorkloads names workloads such as watch and lock, whose guarantee of the same name the system promises. A search runs them
	// besides the default one.
	OtherWorkloads []string
}

// KnownFailure is an entry that the result of a campaign has printed. metrics.KnownFailure describes the fields.
type KnownFailure struct {
	Signature string
	Note      string
	Faults    []string

	Disk, Writes, Operation string
	Request, Role           string
}

// Traits returns the fields of the same names as one value.
func (k Kind) Traits() history.Traits {
	return history.Traits{Routed: k.Routed, Sharded: k.Sharded, ReadsSingleKeys: k.ReadsSingleKeys}
}

// Options are the settings of an adapter.
type Options struct {
	Program string        // the path of Kind.Program
	Timeout time.Duration // for the answer to a change
	// Settings has the values of Kind.Settings by name. A campaign gives each one its default, unless the user has set it.
	Settings map[string]string
	// Progress gets a line about what the start of a node waits for. It may be nil, and is safe for concurrent use.
	Progress func(line string)
	// KeepsBodies asks for large bodies in the data of operations too, because a checker of the user may read them.
	KeepsBodies bool
}

// Campaign holds the size and the faults of a campaign, unless the user chooses others. Zero values select those of all campaigns.
type Campaign struct {
	Nodes, Writes, Concurrency int
	Rate                       float64
	Faults                     []string // in place of the general mix
	Cycles, Parallel, Reuse    int
	// FallbackNodes is the number of nodes if Nodes is 0 and the campaign has no hosts.
	FallbackNodes int
}

// Setting is a setting of a system.
type Setting struct {
	Name     string
	Default  string
	Values   []string // that are accepted; nil for any text
	Help     string   // one line
	Min, Max int      // if Max is above 0, the value is a whole number in this range

	Env, File string // an environment variable and an absolute path that supply the value, unless the user sets it; may be empty
	Required  bool   // it has no default
	Secret    bool   // it is required, and its value is never stored or printed
}

// Defaults are the settings of a campaign, unless the user chooses others. Zero values select those of all campaigns.
type Defaults struct {
	Copies       int                `json:"copies,omitempty"` // of an acknowledged write; 0 for a majority
	Workload     string             `json:"workload,omitempty"`
	Guarantees   history.Guarantees `json:"guarantees"`
	MaxRecovery  time.Duration      `json:"max_recovery,omitempty"`
	SettleLimit  time.Duration      `json:"settle_limit,omitempty"`
	ReadyTimeout time.Duration      `json:"ready_timeout,omitempty"`
	// RequestTimeout is how long clients wait for an answer; 0 for as long as a fault can delay it.
	RequestTimeout time.Duration `json:"request_timeout,omitempty"`
	NeedsPeers     bool          `json:"needs_peers,omitempty"` // a node needs others to become ready, or to answer reads
}

// FailoverTimeout is a RequestTimeout that lets clients turn to another leader while the former one is still cut off.
const FailoverTimeout = 2 * time.Second

// Capability is a property of a system that some faults need. Users can define their own.
type Capability string

// The capabilities that built-in faults need.
const (
	RejoinsAfterDataLoss Capability = "rejoins-after-data-loss" // a node that has lost data returns without an operator
	DelayableMessages    Capability = "delayable-messages"      // a proxy can hold back the messages between nodes
	SeparateRequests     Capability = "separate-requests"       // nodes send single requests, which can be repeated and reordered
	HTTPBetweenNodes     Capability = "http-between-nodes"      // nodes send each other HTTP/1 requests that the proxy can read
	ResolvesNames        Capability = "resolves-names"          // nodes keep resolving the host names of other nodes
	ReplaceableMembers   Capability = "replaceable-members"     // the adapter is a cluster.Membership
	NextProgram          Capability = "next-program"            // there is a program to upgrade to; a campaign with --bin-next adds this to every system
)

// Lack says why a fault does not suit a system without the capability.
func (c Capability) Lack() string {
	switch c {
	case RejoinsAfterDataLoss:
		return "an operator has to replace a member that has lost data"
	case ReplaceableMembers:
		return "it has no steps with which members leave and join"
	case NextProgram:
		return "it needs the program to upgrade to: give --bin-next"
	case DelayableMessages, SeparateRequests:
		return "its nodes exchange streams, not single requests"
	case HTTPBetweenNodes:
		return "its nodes send each other no plain HTTP/1 requests"
	case ResolvesNames:
		return "its nodes know each other by address, and resolve no names"
	}
	return "it lacks the capability " + string(c)
}

// The settings that give a described service the command after --.
const (
	TestCommand = "test_command" // quoted as for a shell
	TestFolder  = "test_folder"  // from that of the description
)
