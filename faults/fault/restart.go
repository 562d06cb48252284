package fault

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"
)

// Shutdown sends a signal to every process of the node, and SIGKILL to those that are left after the grace period, or at the end of
// ctx. It returns once the node has ended, and reports whether that needed SIGKILL.
func (n Node) Shutdown(ctx context.Context, sig syscall.Signal, grace time.Duration) (forced bool, err error) {
	if err := n.CheckAlive(); err != nil {
		return false, err
	}
	if err = context.Cause(ctx); err == nil {
		err = signal(n.Process, sig)
	}
	if err != nil {
		return false, fmt.Errorf("signal %v: %w", n, err)
	}
	if sig == syscall.SIGKILL {
		return false, n.awaitExit(ctx)
	}
	select {
	case <-n.Process.Exited():
		return false, nil
	case <-time.After(grace):
	case <-ctx.Done():
	}
	if err = signal(n.Process, syscall.SIGKILL); err != nil && !errors.Is(err, ErrNodeExited) {
		return false, &UnhealedError{Nodes: []int{n.Number}, Err: fmt.Errorf("kill %v after the grace period: %w", n, err)}
	}
	return err == nil, n.awaitExit(ctx)
}

// Start starts a node again that the fault has ended, and returns once it is ready. Its Process then stands for the new run. If ctx
// ends first, the node is killed. Any other failure counts against the system. The fault must claim Restarted.
func (n Node) Start(ctx context.Context) error {
	if n.target.Start == nil {
		return errors.New("the target cannot start nodes")
	}
	return n.target.Start(ctx, n.Number)
}

// Pacer spreads the remaining operations of the clients over the steps of a fault with Spec.Steps. They wait until they are released,
// at the latest when Inject returns. Probes go on all the time.
type Pacer interface {
	// Release lets a further share of the operations begin. All shares add up to 1.
	Release(share float64)
	// AwaitReleased waits until the released operations have ended, or until ctx ends.
	AwaitReleased(ctx context.Context)
	// AwaitService waits until the service accepts changes again, at most for the recovery limit. Clients then use all nodes again.
	AwaitService(ctx context.Context)
}

// noClients is the Pacer of a cluster without a workload.
type noClients struct{}

func (noClients) Release(float64)               {}
func (noClients) AwaitReleased(context.Context) {}
func (noClients) AwaitService(context.Context)  {}
