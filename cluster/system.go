// Package cluster starts, addresses, reads and stops the nodes of a replicated service on one
// host. A System knows one kind of server. A Runtime runs its processes.
package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"time"

	"chaosctl/metrics/history"
)

// Server runs the nodes of one kind of service. A workload needs further methods to talk to them, such as those of System.
type Server interface {
	// Command returns the command that starts a node. The caller sets its process attributes, except those that choose a user.
	Command(n NodeConfig) *exec.Cmd

	// Ready waits until the node accepts requests. It returns the last error when ctx ends.
	Ready(ctx context.Context, n NodeConfig) error

	// Leader returns the node that accepts writes, or AnyNode if every node does.
	Leader(ctx context.Context, nodes []NodeConfig) (int, error)
}

// System is a Server that stores rows. Only the adapter knows its protocol, ports and command line.
type System interface {
	Server

	// Write stores one value.
	Write(ctx context.Context, n NodeConfig, w Write) WriteResult
	// Delete removes one row.
	Delete(ctx context.Context, n NodeConfig, d Deletion) WriteResult
	// ReadAll returns every row of a namespace. If it fails, the contents of the node are unknown.
	ReadAll(ctx context.Context, n NodeConfig, namespace string) (NodeContents, error)
}

// AnyNode is the leader of a system in which every node accepts writes.
const AnyNode = -1

// NodeConfig is the configuration of one node.
type NodeConfig struct {
	Index     int             // position in the cluster, from 0
	Addresses []string        // of all nodes by index; the adapter adds the port unless there is one
	Dir       string          // the node's own data directory
	HasRun    bool            // it has been started before, so it may have data; only for Command and Ready
	Wrote     <-chan struct{} // gets a value after the node has written output; only for Ready
	Output    func() []string // returns the first and last lines of this run, or of the steps of Init or Setup; may be nil
	// Remote means that the node runs on another host. Its lab then copies Dir, and finds the program and the user (USER, if the command
	// has a Credential) there.
	Remote        bool
	Quorum        int           // copies per acknowledged write, including the node's own
	QuorumTimeout time.Duration // how long a write waits for its quorum
	Replaced      bool          // it has joined an existing cluster as a new member; only for Init, Command and Ready
	WasEmptied    bool          // a fault has emptied Dir since the last start; only for Init
	Roles         history.Roles // of the cluster, for Label; may be nil

	// SharesHost means that the node is an ordinary process on the network of this host. It is only set for the start of a node.
	SharesHost bool
	// Certificate is the path of a PEM file with a certificate for all nodes, its authority and its key. It is set with SharesHost, if the
	// system's Binding has TLS.
	Certificate string
	// Relays has, by index, the addresses that the node must use for others so that faults can hit those connections. An element is empty
	// if that of Addresses will do. Only a lab that shares the host has them.
	Relays []string
	// Advertised is the address that the node must tell its clients, so that they do not bypass its relay. It is set with SharesHost, if
	// the system's Binding has AdvertisesAddress.
	Advertised string
}

// Label names the node in messages: "db/node3", or "node 3" without roles.
func (n NodeConfig) Label() string {
	if len(n.Roles) == 0 {
		return fmt.Sprintf("node %d", n.Index)
	}
	return n.Roles.Label(n.Index)
}

// Address returns the node's own address.
func (n NodeConfig) Address() string { return n.Addresses[n.Index] }

// Write is one value to store.
type Write struct {
	Namespace, Key, Value string
	Fields                map[string]string // by name; only for a FieldStore, and either all or none
	Sent                  func()            // called at most once, when the last byte was sent; may be nil
}

// Deletion is one row to delete.
type Deletion struct {
	ID   string // from the WriteResult of its write
	Sent func() // as in Write
}

// Outcome says whether a request took effect. The zero value is Unknown.
type Outcome uint8

// The outcomes of a request.
const (
	Unknown      Outcome = iota // it may have taken effect: timeout, connection reset, server error
	Acknowledged                // the system confirmed it
	Refused                     // it had no effect
)

// WriteResult is the answer to a write or a deletion.
type WriteResult struct {
	Outcome      Outcome
	QuorumNotMet bool   // the system stored it on too few nodes in time; the outcome is Unknown
	NotFound     bool   // there is no such row; the outcome is Refused
	NotLeader    bool   // another node accepts changes; the outcome is Refused
	Mismatch     bool   // Swap found another value; the outcome is Refused
	Code         int    // the system's status code, 0 without an answer
	ID           string // the id that the system gave the row
	Acks         int    // the number of copies that the answer claims
	Body         string // the server's message if it did not acknowledge, at most 1 KiB
	Err          error  // why there is no answer
	Version      int64  // of the row after an acknowledged write, as in Row
}

// Row is one row of a node.
type Row struct {
	Key, ID, Value string
	Fields         map[string]string // by name, if they were requested from a FieldStore
	// Version is optional. It is the same on all nodes, and only decreases if the row is deleted and written again.
	Version int64
}

// NodeContents is the result of reading a node in full.
type NodeContents struct {
	Rows     []Row
	Pages    int
	PageSize int // the requested limit
}
