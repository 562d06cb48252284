// Package custom tests services that a file describes.
package custom

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/cluster/guarantee"
	"chaosctl/internal/sys/container"
	"chaosctl/metrics/history"
)

// Definition describes a replicated key-value service. Texts with {{.Name}} are templates: see variables.
type Definition struct {
	Name       string     `yaml:"name"`
	Node       Node       `yaml:"node"`
	Write      *Operation `yaml:"write"`
	Read       *Operation `yaml:"read"`
	ReadAll    *Operation `yaml:"read_all"`
	Delete     *Operation `yaml:"delete"`
	Leader     *Operation `yaml:"leader"`
	Guarantees Guarantees `yaml:"guarantees"`
	Placement  string     `yaml:"placement"` // replicated, which is the default, or sharded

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

	Operations map[string]*appOperation `yaml:"operations"`
	Invariants map[string]*invariant    `yaml:"invariants"`

	Queue *logSection `yaml:"queue"`

	Actions map[string]*step `yaml:"actions"`
	Leave   []step           `yaml:"leave"` // another node removes a member
	Join    []step           `yaml:"join"`  // another node adds it again

	roles      history.Roles      // Roles in the order of their nodes
	routing    string             // Client.Routing
	folder     string             // of the file; commands run there
	tlsFolder  string             // of the description, also for the faults of another file
	source     source             // where the keys are in the file
	portOfNode func(node int) int // replaces Node.Port for a system that is not described; may be nil

	imageFolders map[string]string // by the names of the images
	namesFolder  bool              // a template uses .Folder, so containers see it
}

// Node says how to start a node.
type Node struct {
	Command      string            `yaml:"command"`
	Port         int               `yaml:"port"` // the same on all nodes: each has its own address
	Env          map[string]string `yaml:"env"`
	Files        map[string]string `yaml:"files"` // by path in the node's data folder
	Ready        *Operation        `yaml:"ready"` // succeeds when the node accepts requests; by default, when its port is open
	ReadyTimeout time.Duration     `yaml:"ready_timeout"`
	NeedsPeers   bool              `yaml:"needs_peers"`  // a node needs others to become ready, or to answer reads
	FormCluster  *Operation        `yaml:"form_cluster"` // sent once to node 0 of a new cluster, when all ports are open

	Ports map[string]int `yaml:"ports"` // further ports by name
	User  string         `yaml:"user"`  // of the command, init and setup
	Init  []step         `yaml:"init"`  // commands before the first start of each node
	Setup []step         `yaml:"setup"` // steps on node 0 of a new cluster, once all nodes are ready

	Image string `yaml:"image"` // of a container, in which the command and the steps run

	hasNoPort bool           // port: none
	container container.Spec // further settings of the image

	awaitsExposedPort bool // only its image knows its port
}

// Operation is an HTTP request or a command, and the meaning of its answers.
type Operation struct {
	Request string            `yaml:"request"` // method and path, such as PUT /keys/{{.Key}}
	Headers map[string]string `yaml:"headers"`
	Body    string            `yaml:"body"`
	Command string            `yaml:"command"`

	Port    string        `yaml:"port"` // of the request: a name from node.ports, or a number
	TLS     *bool         `yaml:"tls"`  // whether the request uses HTTPS; by default, if the definition has tls
	Timeout time.Duration `yaml:"timeout"`

	// Answers: status codes or exit codes such as 200 or 2xx, or words in the answer. An answer that no list has is unknown.
	OK        []string `yaml:"ok"`
	Refused   []string `yaml:"refused"`    // it had no effect
	NotFound  []string `yaml:"not_found"`  // there is no such key
	NotLeader []string `yaml:"not_leader"` // another node accepts changes; clients ask for the leader
	Mismatch  []string `yaml:"mismatch"`   // of swap: the key has another value
	Unknown   []string `yaml:"unknown"`    // it may have taken effect

	Result  string `yaml:"result"`  // a jq program that finds the result in a JSON answer
	Next    string `yaml:"next"`    // of read_all: a jq program that finds the next page, for {{.Next}} or as a path
	Version string `yaml:"version"` // a jq program that finds the version of a row: in the answer, or in each row of read_all
}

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
	Linearizable = "linearizable"
	Eventual     = "eventual"
)

const defaultPort = 8080

// operations returns the operations of a definition by the names of their keys.
func (d *Definition) operations() map[string]*Operation {
	all := map[string]*Operation{
		"write": d.Write, "read": d.Read, "read_all": d.ReadAll, "delete": d.Delete, "leader": d.Leader, "swap": d.Swap,
	}
	maps.Copy(all, d.Queue.operations())
	for path, n := range d.nodes() {
		all[path+".ready"], all[path+".form_cluster"] = n.Ready, n.FormCluster
	}
	if d.Attach != nil {
		all["attach.health"], all["attach.cleanup"] = d.Attach.Health.operation(), d.Attach.Cleanup.operation()
	}
	return all
}

// readsKeys reports whether clients can read one key.
func (d *Definition) readsKeys() bool { return d.Read != nil || d.Client != nil }

// steps returns the steps of init and setup by their paths, given that of the node.
func (n *Node) steps(path string) map[string]*step {
	all := map[string]*step{}
	for key, steps := range map[string][]step{path + ".init": n.Init, path + ".setup": n.Setup} {
		for i := range steps {
			all[stepName(key, i, steps)] = &steps[i]
		}
	}
	return all
}

// complete sets defaults and finds the mistakes in a definition.
func (d *Definition) complete(m *mistakes) {
	check := func(ok bool, key, format string, args ...any) {
		if !ok {
			m.add(key, format, args...)
		}
	}
	d.completePlacement(m)
	d.completeRouting(m)
	d.completeRoles(m)
	for path, n := range d.nodes() {
		d.completeNode(m, path, n)
	}
	d.completeAttach(m)
	needsNoKeys := d.hasOnlyNodes() || (d.Operations != nil || d.Queue != nil) && d.Write == nil && d.Read == nil && d.ReadAll == nil && d.Delete == nil
	check(d.Write != nil || d.Client != nil || needsNoKeys, "write", "it is missing: it says how a client writes a key")
	check(d.readsKeys() || d.ReadAll != nil || needsNoKeys, "read", "read and read_all are missing: one of them is needed to find lost writes")
	d.Name = cmp.Or(d.Name, "custom")
	if _, err := words(d.Version, variables{}); d.Version != "" && err != nil {
		m.add("version", "%w", err)
	}
	g := &d.Guarantees
	if g.Consistency == "" {
		g.Consistency = Eventual
	}
	check(g.Consistency != Linearizable || d.readsKeys(), "guarantees.consistency", "linearizable needs read, which reads one key")
	_, hasCopies := m.positions["guarantees.copies"]
	check(g.Copies > 0 || !hasCopies, "guarantees.copies", "%d must be at least 1", g.Copies)
	if d.ReadAll != nil && d.ReadAll.NotFound == nil {
		d.ReadAll.NotFound = []string{} // a 404 may also mean a wrong path, and then all keys would seem lost
	}
	for name, o := range d.operations() {
		if o != nil {
			d.checkOperation(m, name, o)
		}
	}
	check(g.statement().Isolation == "" || d.Client != nil, "guarantees.isolation", "transactions need a client with txn")
	d.checkClient(m)
	d.checkSwap(m)
	d.checkApplication(m)
	d.checkQueue(m)
	d.checkSettings(m)
	d.checkTemplates(m)
	d.checkFaults(m)
	d.checkMaintenance(m)
}

// completeNode is complete for node or for a role.
func (d *Definition) completeNode(m *mistakes, path string, n *Node) {
	check := func(ok bool, key, format string, args ...any) {
		if !ok {
			m.add(path+"."+key, format, args...)
		}
	}
	check(n.Command != "" || n.Image != "" || d.Attach != nil, "command", "it is missing: it is the command that starts a node")
	if _, isGiven := m.positions[path+".port"]; !isGiven && d.Compose == nil {
		n.Port = defaultPort
	}
	check(isPort(n.Port) || n.hasNoPort, "port", "%d must be from 1 to 65535", n.Port)
	d.checkWithoutPort(m, path, n)
	for name, port := range n.Ports {
		checkIdentifier(m, path+".ports."+name, name)
		check(isPort(port), "ports."+name, "%d must be from 1 to 65535", port)
	}
	check(n.ReadyTimeout >= 0, "ready_timeout", "%v must not be negative", n.ReadyTimeout)
	for name := range n.Files {
		check(filepath.IsLocal(name) && filepath.Clean(name) != ".", "files."+name, "it must be a path in the data folder of the node, without .. or / at its beginning")
	}
	for name, s := range n.steps(path) {
		d.checkOperation(m, name, s.operation())
		if s.Request != "" && strings.HasPrefix(name, path+".init") {
			m.add(name, "the node does not run yet: give a command, or send the request in setup")
		}
	}
}

// checkOperation finds the mistakes in an operation, except in its templates.
func (d *Definition) checkOperation(m *mistakes, name string, o *Operation) {
	o.check(func(key, format string, args ...any) { m.add(name+"."+key, format, args...) })
	if o.Next != "" && o != d.ReadAll {
		m.add(name+".next", "only read_all has pages")
	}
	if o.Version != "" && !slices.Contains([]*Operation{d.Write, d.Swap, d.Read, d.ReadAll}, o) {
		m.add(name+".version", "only write, swap, read and read_all return versions")
	}
	if _, isGiven := m.positions[name+".timeout"]; isGiven && o.Timeout <= 0 {
		m.add(name+".timeout", "%v must be above 0", o.Timeout)
	}
	_, isPort := port(d.ports(0), o.Port)
	switch {
	case o.Command != "" && (o.Port != "" || o.TLS != nil):
		m.add(name, "port and tls are for requests: in a command, write the port as {{.Ports.NAME}}")
	case o.Port != "" && !isPort:
		m.add(name+".port", "%q is neither a number from 1 to 65535 nor a name in node.ports%s", o.Port, suggestName(slices.Collect(maps.Keys(d.ports(0))), o.Port))
	case o.Request != "" && o.Port == "" && d.Node.Port == 0 && d.portOfNode == nil && d.Node.Command == "" && d.Roles == nil:
		m.add(name+".port", "it is missing: chaosctl knows no port on which this system answers HTTP requests")
	}
}
