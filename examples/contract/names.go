// Package contract compiles the names that the manual mentions and that no other example uses. A later chaosctl must still compile it.
package contract

import (
	"context"
	"syscall"
	"testing"
	"time"

	"chaosctl"
	"chaosctl/chaostest"
	"chaosctl/chaostest/upclient"
	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/natsengine"
)

// Campaigns
var (
	_ func(chaos.Registry) (int, bool) = chaos.ServeChild
	_ func() cluster.Program           = natsengine.Program

	_ = chaos.Campaign{Confirmed: true, Known: nil, Without: []string{"partition"}}
)

// Tests
var (
	_ func(*testing.T, chaos.Campaign)                                       = chaostest.Regressions
	_ func(*testing.T, chaos.Campaign, func(*testing.T, *chaostest.Cluster)) = chaostest.Up
	_ func(testing.TB) *chaostest.Cluster                                    = chaostest.Connect
	_ func(testing.TB) *upclient.Cluster                                     = upclient.Connect

	_ interface {
		Primary() string
		Addresses(role string) []string
		Fault(text string) *upclient.ActiveFault
		Ready()
		Reset()
	} = (*upclient.Cluster)(nil)
	_ interface {
		AllowNoEffect() *upclient.ActiveFault
		Heal() []upclient.Evidence
	} = (*upclient.ActiveFault)(nil)
)

// Faults
var (
	_ func(fault.Setup, string, func() (int, error)) (int, error) = fault.Once
	_ func(*fault.Params, string) fault.PortSet                   = (*fault.Params).PortSet

	_ interface {
		OnPorts(fault.PortSet) (fault.Target, error)
		Abort(ctx context.Context, nodes []int, cause error, undo func(context.Context) error) error
	} = fault.Target{}
	_ interface {
		Shutdown(ctx context.Context, sig syscall.Signal, grace time.Duration) (forced bool, err error)
		Start(ctx context.Context) error
	} = fault.Node{}

	_ = []any{fault.Target{}.Guard, fault.Target{}.Pacer, fault.Target{}.Rand}
	_ = []any{fault.Kind{}.Variants, fault.Kind{}.Weight, fault.Kind{}.Widest, fault.Spec{}.Steps, fault.Needs{}.Janitor}
	_ = fault.Tactic{Target: fault.OnRole}
)

// Checkers
var (
	_ func([]int, string, ...any) metrics.Finding = check.FailAt

	_ = check.Checker{Family: history.Rows, Title: "a title", Signature: "a signature"}
)

// Systems, workloads and labs
var (
	_ func(context.Context, int) = load.AnsweredBy

	_ = []any{system.Kind{}.Actions, system.Kind{}.Binding, system.Kind{}.OtherWorkloads, system.Kind{}.Program, system.Kind{}.Routed}
	_ = []any{system.Options{}.Program, system.Defaults{}.Copies, system.ReplaceableMembers, cluster.NodeConfig{}.Relays}
	_ = []any{load.Env{}.Namespace, load.Workload{}.Background, lab.Kind{}.Attached}
)
