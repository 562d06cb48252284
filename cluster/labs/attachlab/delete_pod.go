package attachlab

import (
	"context"
	"errors"
	"fmt"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// kubeletDelay is how long the kubelet may take to act on a deletion.
const kubeletDelay = time.Minute

// Faults returns those that only the lab of this service has.
func Faults(service *attach.Service) []fault.Kind {
	if service == nil || service.Kubernetes == nil {
		return nil
	}
	return []fault.Kind{{
		Spec: fault.Spec{
			Name:    attach.DeletePod,
			Summary: "delete the pod of one node; its controller replaces it, with another address",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node whose pod is deleted"),
				fault.DurationParam("grace", "10s", "how long the pod may take to end before it gets SIGKILL"), fault.DownParam(),
			},
			Requirements: []string{"an existing service on Kubernetes"},
			ConflictKey:  "process",
			Coverage:     fault.Coverage{Overlap: true},
			Needs:        fault.Needs{Lab: []lab.Capability{lab.Signals}},
		},
		New: func(p *fault.Params) fault.Injector {
			return deletePod{p.Node("node"), p.Duration("grace"), service.Discovery}
		},
	}}
}

type deletePod struct {
	node  fault.NodeChoice
	grace time.Duration
	pods  *attach.Discovery // may be nil
}

// Preflight implements fault.Preflighter.
func (d deletePod) Preflight(context.Context, lab.Host) error {
	if d.pods != nil && d.pods.Undeletable != "" {
		return unsupported("use kill or stop", "%s", d.pods.Undeletable)
	}
	return nil
}

// Steps implements attach.Stepper.
func (d deletePod) Steps(n cluster.NodeConfig) []string {
	return []string{"kubectl delete pod " + d.pods.Members[n.Index].Name}
}

// Inject returns once the processes of the node have ended.
func (d deletePod) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := d.node.Select(t)
	if err != nil {
		return nil, err
	}
	pod, ok := n.Process.(attach.Deleter)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	if err := n.CheckAlive(); err != nil {
		return nil, err
	}
	began := t.Elapsed()
	if err := pod.Delete(ctx, d.grace); err != nil {
		return nil, err
	}
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), d.grace+kubeletDelay)
	defer cancel()
	if !wait.For(ending, n.Process.Exited()) {
		return nil, &fault.UnhealedError{Nodes: []int{n.Number}, Err: fmt.Errorf("%v outlives its pod", n), Remedy: "check the kubelet of its machine"}
	}
	facts := map[string]int64{"pid": int64(n.Process.PID()), "shutdown_ms": (t.Elapsed() - began).Milliseconds()}
	return t.Active(history.FaultWindow{Killed: true, Effective: true, Nodes: []int{n.Number}, Facts: facts}, nil), nil
}
