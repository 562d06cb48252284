// Package application is the interface between a service with operations of its own and their workload.
package application

import (
	"context"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Workload is the name of the workload that runs the operations.
const Workload = "operations"

// Operation describes one kind of operation.
type Operation struct {
	Name    string
	Weight  int
	Retries int  // after an unknown outcome
	IsRead  bool // it changes nothing
	Steps   int
}

// Call is one operation. Its attempts send the same requests.
type Call struct {
	Name, Key string
	Seed      uint64 // of its random values; not 0
	// HasNewSession makes the user log in again for this operation alone, if the service has logins.
	HasNewSession bool

	Cue *load.Cue // nil outside of the sweep
	// Choices lets several operations pick the same of a few things, such as products. It may be 0.
	Choices uint64
}

// Server is an adapter with operations.
type Server interface {
	Operations() []Operation
	// Perform makes one attempt. The Data of the result has the requests and the responses.
	Perform(ctx context.Context, n cluster.NodeConfig, c Call, sent func()) load.Result
}

// Pairer is a Server whose operations follow a load.Cue.
type Pairer interface {
	// Pairs returns the steps that may race, the most promising ones first.
	Pairs() []history.Pair
}

// DriverRunner is an adapter with drivers: commands that test the service with requests of their own.
type DriverRunner interface {
	// Drivers returns the drivers, without any runs.
	Drivers() []history.Driver
	// RunDriver runs one driver against a node. The caller adds the node and the times.
	RunDriver(ctx context.Context, n cluster.NodeConfig, driver string) history.DriverRun
	// SweptDrivers returns the names of those whose calls may get faults.
	SweptDrivers() []string
	// RunWhole is RunDriver with all the output that it has kept, in which the names of failed tests may stand.
	RunWhole(ctx context.Context, n cluster.NodeConfig, driver string) history.DriverRun
}

type stepObserverKey struct{}

// WithStepObserver returns a context whose operations call a function between two steps. If such an operation fails, the adapter also
// keeps its progress, so that the same Call continues at the step that has failed.
func WithStepObserver(ctx context.Context, between func()) context.Context {
	return context.WithValue(ctx, stepObserverKey{}, between)
}

// StepObserver returns the function of WithStepObserver, or nil.
func StepObserver(ctx context.Context) (between func()) {
	between, _ = ctx.Value(stepObserverKey{}).(func())
	return between
}
