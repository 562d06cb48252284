package attach

import (
	"context"
	"time"

	"chaosctl/cluster/lab"
)

// Compose selects the containers of a project of Docker Compose.
type Compose struct {
	Project  string
	Services []string // none for all
	Host     string   // for SSH; empty for this one
}

// Kubernetes selects pods. Empty texts stand for the defaults.
type Kubernetes struct {
	Context, Namespace         string
	Selectors                  []string
	Container                  string // in each pod
	AgentImage, AgentNamespace string
}

// Discovery is the result of a Compose or Kubernetes selection. A campaign stores it, so that all its processes have the same nodes.
type Discovery struct {
	Context   string   `json:"context,omitempty"`
	Namespace string   `json:"namespace,omitempty"`
	Members   []Member `json:"members"`
	// Undeletable says why pods must not be deleted; it is empty if they may.
	Undeletable string `json:"undeletable,omitempty"`
}

// Member is a container or a pod.
type Member struct {
	Name     string `json:"name"`
	Selector string `json:"selector,omitempty"` // that has found the pod
	Service  string `json:"service,omitempty"`  // of Compose, or the controller of the pod
}

// Pod is a node on Kubernetes.
type Pod struct {
	Context   string `json:"context"`
	Namespace string `json:"namespace"`
	Member
	Container string `json:"container,omitempty"`
}

// ShiftPort returns the local port that is forwarded to a port of a node. All ports of one node have the same distance.
func ShiftPort(port, distance int) int { return (port + distance) & 0xffff }

// DeletePod names the fault that only a service on Kubernetes has.
const DeletePod = "delete_pod"

// Deleter is the lab.Process of a pod.
type Deleter interface {
	// Delete asks for the deletion of the pod. Its processes get SIGKILL after the grace period.
	Delete(ctx context.Context, grace time.Duration) error
}

// Scheduled is a lab.Node that only its orchestrator starts, at a time of its choice. That delay is no fault of the service.
type Scheduled interface {
	// IsPending reports whether a fault has ended the node, and the orchestrator has yet to start it.
	IsPending() bool
	// AwaitLaunch returns once the node is not pending. An error is a problem of the orchestrator.
	AwaitLaunch(ctx context.Context) error
}

// AwaitLaunch must precede the clock of a restart. It does nothing unless the node is Scheduled.
func AwaitLaunch(ctx context.Context, n lab.Node) error {
	if s, ok := n.(Scheduled); ok {
		return s.AwaitLaunch(ctx)
	}
	return nil
}

func isPending(n lab.Node) bool {
	s, ok := n.(Scheduled)
	return ok && s.IsPending()
}
