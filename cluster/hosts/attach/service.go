// Package attach defines a service that runs already and belongs to someone else: where its nodes are, how its health is watched, and
// which keys chaosctl may write.
package attach

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"chaosctl/cluster"
)

// Service is a service that chaosctl has not started.
type Service struct {
	Nodes []Node

	// One of these may select the nodes. They are placeholders until Discovery is set.
	Compose    *Compose
	Kubernetes *Kubernetes
	Discovery  *Discovery

	KeyBase    string // the beginning of every Prefix
	CanRemove  bool   // the description has a way to remove keys
	HasCleanup bool   // one request removes everything under a prefix, also lists and queues

	HealthInterval time.Duration
	HealthTimeout  time.Duration // how long it may stay unhealthy; 0 selects the default
}

// Node says where a node runs and how to control it. It has one of Lab, PIDFile, Unit, PIDs, Container and Pod.
type Node struct {
	Name    string `json:"name"`
	Host    string `json:"host,omitempty"` // for SSH; empty for this one
	Address string `json:"address"`        // host and port, for clients
	Ports   []int  `json:"ports"`          // all on which it listens

	Lab     string   `json:"lab,omitempty"` // that of a user, which finds, stops and starts the node itself
	PIDFile string   `json:"pid_file,omitempty"`
	Unit    string   `json:"unit,omitempty"` // of systemd
	PIDs    []string `json:"pids,omitempty"` // a command that prints process ids

	Container   string `json:"container,omitempty"` // of Docker
	Pod         *Pod   `json:"pod,omitempty"`
	IsForwarded bool   `json:"forwarded,omitempty"` // clients go through the agent, and Address is only a name

	Stop  []string `json:"stop,omitempty"` // empty for SIGTERM
	Halt  []string `json:"-"`              // replaces Stop after SIGKILL, so that a restarted node gets no time; may be empty
	Start []string `json:"start"`
	Dir   string   `json:"dir,omitempty"` // in which commands run
	User  string   `json:"user,omitempty"`
	Env   []string `json:"-"` // it may have secrets
	Probe string   `json:"-"` // the URL of its health check, if a host can send that alone
	Log   string   `json:"log,omitempty"`

	Commands []string `json:"commands,omitempty"` // of after_start and drivers, each after its key
}

// Server is the adapter of a Service.
type Server interface {
	cluster.Server

	// Attached returns nil if chaosctl starts the nodes itself.
	Attached() *Service
	// Health probes a node once.
	Health(ctx context.Context, n cluster.NodeConfig) error
	// RemoveKeys removes the keys that begin with a prefix. They are in the namespaces, or left from earlier calls. An
	// error means that some may be left.
	RemoveKeys(ctx context.Context, nodes []cluster.NodeConfig, prefix string, namespaces ...string) error
}

// Limiter is a lab whose hosts can keep a deadline.
type Limiter interface {
	// Limit has the hosts heal everything after some time, even if this process is suspended. A limit of 0 lifts that.
	Limit(ctx context.Context, limit time.Duration) error
}

// Of returns an adapter as a Server, or nil unless its description has attach.
func Of(server cluster.Server) Server {
	if s, ok := server.(Server); ok && s.Attached() != nil {
		return s
	}
	return nil
}

// Prefix returns the beginning of all keys of a run. No prefix is the beginning of another one.
func (s *Service) Prefix(id, seed string) string {
	hash := sha256.Sum256([]byte(id + "\x00" + seed))
	return fmt.Sprintf("%s-%x-", s.KeyBase, hash[:5])
}

// defaultHealthTimeout outlasts the elections and restarts of common services.
const defaultHealthTimeout = 30 * time.Second

// Patience returns how long the service may stay unhealthy. By default, that is no less than the given times.
func (s *Service) Patience(maxRecovery, readyTimeout time.Duration) time.Duration {
	if s.HealthTimeout > 0 {
		return s.HealthTimeout
	}
	return max(defaultHealthTimeout, maxRecovery, readyTimeout)
}

// KeysLeft explains an error of Server.RemoveKeys.
func KeysLeft(prefix string, err error) error {
	return fmt.Errorf("keys that begin with %s may be left in the service: %w", prefix, err)
}
