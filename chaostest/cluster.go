package chaostest

import (
	"testing"

	"chaosctl/chaostest/upclient"
)

// Cluster is a running cluster into which a test injects faults. An error of its methods ends the test.
type Cluster = upclient.Cluster

// ActiveFault is a fault that a test has started.
type ActiveFault = upclient.ActiveFault

// Evidence shows the effect of one fault.
type Evidence = upclient.Evidence

// Connect is [upclient.Connect]. A test that needs nothing else compiles much faster with that package.
func Connect(tb testing.TB) *Cluster {
	tb.Helper()
	return upclient.Connect(tb)
}
