// Package describe tests services that a file describes.
package describe

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/process/container"
	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe/internal/request"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/reserved"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
)

// Definition describes a replicated key-value service. Texts with {{.Name}} are templates.
type Definition struct {
	Name       string          `yaml:"name"`
	Node       Node            `yaml:"node"`
	Write      *writeOperation `yaml:"write"`
	Read       *Operation      `yaml:"read"`
	ReadAll    *Operation      `yaml:"read_all"`
	Delete     *Operation      `yaml:"delete"`
	Leader     *Operation      `yaml:"leader"`
	Guarantees Guarantees      `yaml:"guarantees"`
	Placement  string          `yaml:"placement"` // replicated, which is the default, or sharded
	Tmp        string          `yaml:"tmp"`       // private or host; by default, private until a rename fails because of that

	Roles    map[string]*role          `yaml:"roles"`   // replaces Node
	Version  string                    `yaml:"version"` // a command that prints it
	Swap     *Operation                `yaml:"swap"`    // compare-and-set
	Client   *lastingClient            `yaml:"client"`  // replaces the operations on keys
	Vars     map[string]param          `yaml:"vars"`    // for templates; --set changes them
	TLS      *tlsSettings              `yaml:"tls"`
	Log      logPatterns               `yaml:"log"`
	Faults   map[string]describedFault `yaml:"faults"`
	Defaults campaignDefaults          `yaml:"defaults"`
	Attach   *attachment               `yaml:"attach"`  // the nodes run already
	Compose  *composeSection           `yaml:"compose"` // its services are the roles
	Traffic  traffic                   `yaml:"traffic"`
	Up       upSection                 `yaml:"up"`

	Operations map[string]*appOperation `yaml:"operations"`
	Invariants map[string]*invariant    `yaml:"invariants"`
	Drivers    map[string]*testDriver   `yaml:"drivers"`

	AllOrNothing *allOrNothing `yaml:"all_or_nothing"` // without it, only damage in the database fails

	Login   []Operation       `yaml:"login"`   // steps of each client before its first request
	Headers map[string]string `yaml:"headers"` // of all requests to roles that serve
	Cookies *bool             `yaml:"cookies"` // whether clients return them; by default, unless the service objects

	Queue *logSection   `yaml:"queue"`
	Watch *watchSection `yaml:"watch"`
	Lock  *lockSection  `yaml:"lock"`

	Actions map[string]*Operation `yaml:"actions"`
	Leave   []Operation           `yaml:"leave"` // another node removes a member
	Join    []Operation           `yaml:"join"`  // another node adds it again

	Regressions string    `yaml:"regressions"` // a folder with reproducers
	Known       knownList `yaml:"known"`

	roles      history.Roles      // Roles in the order of their nodes
	routing    string             // Client.Routing
	folder     string             // of the file; commands run there
	tlsFolder  string             // of the description, also for the faults of another file
	source     source             // where the keys are in the file
	portOfNode func(node int) int // replaces Node.Port for a system that is not described; may be nil

	imageFolders map[string]string // by the names of the images
	text         string            // of the file
	namesFolder  bool              // a template uses .Folder, so containers see it

	needsNoWorkload bool     // as in Inputs
	allowed         []string // likewise
	hasTestCommand  bool     // see addTestCommand
}

// Node says how to start a node.
type Node struct {
	Command      string            `yaml:"command"`
	Port         int               `yaml:"port"` // the same on all nodes: each has its own address
	Env          map[string]string `yaml:"env"`
	EnvFile      nameList          `yaml:"env_file"` // Env wins
	Files        map[string]string `yaml:"files"`    // by path in the node's data folder
	Ready        *Operation        `yaml:"ready"`    // succeeds when the node accepts requests; by default, when its port is open
	ReadyTimeout time.Duration     `yaml:"ready_timeout"`
	NeedsPeers   bool              `yaml:"needs_peers"`  // a node needs others to become ready, or to answer reads
	FormCluster  *Operation        `yaml:"form_cluster"` // sent once to node 0 of a new cluster, when all ports are open

	Ports map[string]int `yaml:"ports"` // further ports by name
	User  string         `yaml:"user"`  // of the command, init and setup
	Init  []Operation    `yaml:"init"`  // commands before the first start of each node
	Setup []Operation    `yaml:"setup"` // steps on node 0 of a new cluster, once all nodes are ready

	Image string `yaml:"image"` // of a container, in which the command and the steps run

	AfterStart []Operation `yaml:"after_start"` // steps after each start of each node, before ready

	system             string         // the installed server that has filled in the keys
	privacy            privacy        // of that server
	hasSystemUser      bool           // that server has chosen User
	hasNoPort          bool           // port: none
	container          container.Spec // further settings of the image
	statesDependencies bool           // depends_on of the description replaces that of the Compose file

	fileEnv    []string // of EnvFile, as NAME=VALUE
	fileEnvErr error    // why a stored campaign lacks them

	awaitsExposedPort bool // only its image knows its port
}

// Operation is an HTTP request, a command or a method of the persistent client, and the meaning of its responses. It has a field for
// each key in docs/reference/keys.md#requests, such as Request, Headers, Body, Command, Timeout, OK, NotFound, Expect and Result.
type Operation request.Spec

// RequestTables returns the keys and the places of requests, for the generator of the reference.
func RequestTables() ([]request.Key, []request.Rules) { return request.Keys(), request.Places() }

// setText implements shortForm.
func (o *Operation) setText(text string) { *o = Operation(request.FromText(text)) }

// Guarantees says what the service promises. Campaigns check it.
type Guarantees struct {
	Copies         int    `yaml:"copies"`           // nodes that have a write when it is acknowledged; by default a majority
	Synced         *bool  `yaml:"synced"`           // they have it on disk, so that it survives a power cut; by default true
	CatchesUp      *bool  `yaml:"catches_up"`       // a node that was away gets what it missed; by default true
	Failover       bool   `yaml:"failover"`         // when any node is killed, the others go on accepting writes
	Consistency    string `yaml:"consistency"`      // linearizable or eventual, which is the default
	ReadYourWrites bool   `yaml:"read_your_writes"` // a client finds its own writes on every node
	StaleReads     bool   `yaml:"stale_reads"`      // a node may answer a read before its copy has a write that it acknowledged

	DetectsCorruption bool `yaml:"detects_corruption"` // a node with damaged files never shows wrong data

	Delivery   string        `yaml:"delivery"`   // of a service with queues: at-least-once, exactly-once or best-effort
	Ordered    bool          `yaml:"ordered"`    // the messages of each producer are first delivered in their order
	Redelivery time.Duration `yaml:"redelivery"` // the time within which a message without an acknowledgement is available again

	stated *guarantee.Statement // all keys but copies and redelivery, also those without a field; may be nil
}

// Values of Guarantees.Consistency.
const (
	linearizable = "linearizable"
	eventual     = "eventual"
)

const defaultPort = 8080

// Kind returns the described service for a registry.
func (d *Definition) Kind() system.Kind { return kindOf(d) }

// FaultKinds returns the described faults for a registry. Names that are taken are mistakes.
func (d *Definition) FaultKinds(taken []string) ([]fault.Kind, error) {
	m := &mistakes{source: d.source}
	s := compile(d)
	var kinds []fault.Kind
	for _, name := range slices.Sorted(maps.Keys(d.Faults)) {
		if slices.Contains(taken, name) {
			m.add("faults."+name, "another fault has this name: rename yours, such as to my_%s", name)
		}
		kinds = append(kinds, faultKind(s, name, d.Faults[name]))
	}
	for name := range d.Actions {
		if _, isFault := d.Faults[name]; isFault || slices.Contains(taken, name) || reserved.Faults.GivesWay(name) {
			m.add("actions."+name, "a fault has this name: rename the action, such as to my_%s", name)
		}
	}
	return kinds, m.err()
}

// Attached returns the service if it runs already, or else nil.
func (d *Definition) Attached() *attach.Service {
	if d.Attach == nil {
		return nil
	}
	return attachedService(compile(d), &mistakes{source: d.source})
}

// Services returns the services of the Compose file for Inputs, without the values of secret vars. It is empty without such a file.
func (d *Definition) Services() string { return cmp.Or(d.Compose, &composeSection{}).stored }

// Locate returns the line and column of a key such as defaults.writes, as mistakes have them, if the file has that key.
func (d *Definition) Locate(key string) (place string, ok bool) {
	at, ok := d.source.positions[key]
	return at.String(), ok
}

// With returns the definition with other values of its vars, and the mistakes that these cause in templates. It ignores other names.
func (d *Definition) With(values map[string]string) (*Definition, error) {
	changed, m := d.with(values), &mistakes{source: d.source}
	checkTemplates(compile(changed), m)
	err := changed.redact(m.err())
	return changed, err
}

func (d *Definition) with(values map[string]string) *Definition {
	changed := *d
	changed.Vars = maps.Clone(d.Vars)
	for name, p := range d.Vars {
		if value, isSet := values[name]; isSet {
			p.Default = &value
			changed.Vars[name] = p
		}
	}
	revealSecrets(&changed)
	return &changed
}

// WithImages returns the definition with the folders of its unpacked images, by the names in Kind.Images.
func (d *Definition) WithImages(folders map[string]string) *Definition {
	changed := *d
	changed.imageFolders = folders
	return &changed
}

// WithDiscovery returns the description with the nodes that its selection under attach has found. They may be nil.
func (d *Definition) WithDiscovery(found *attach.Discovery) (*Definition, error) {
	if found == nil || d.Attach == nil || d.Attach.selectionPath() == "" {
		return d, nil
	}
	return withMembers(d, found)
}

// readsKeys reports whether clients can read one key.
func (d *Definition) readsKeys() bool { return d.Read != nil || d.Client != nil }

// isApplication reports whether the description brings its own load.
func (d *Definition) isApplication() bool { return d.Operations != nil || d.Drivers != nil }

// hasOnlyNodes reports whether the service can take faults, but no workload.
func (d *Definition) hasOnlyNodes() bool {
	return d.Attach != nil && !d.isApplication() && d.Queue == nil && d.Lock == nil && d.Write == nil && d.Client == nil && !d.readsKeys() && d.ReadAll == nil
}

// redact removes the values of secret vars from an error.
func (d *Definition) redact(err error) error {
	if err == nil {
		return nil
	}
	values := secret.Values{}
	for name, v := range d.Vars {
		if v.Secret {
			values[name] = v.value()
		}
	}
	return values.Redactor().Error(err)
}
