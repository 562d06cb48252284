// Package chaostest runs campaigns and conformance suites in go test. It needs no installed chaosctl: the test binary runs the cycles.
//
//	func TestMain(m *testing.M) { os.Exit(chaostest.Main(m, chaos.Builtin())) }
//
//	func TestFailover(t *testing.T) {
//		chaostest.Run(t, chaos.Campaign{System: "etcd", Faults: []string{"kill(node=primary)"}, Cycles: 5})
//	}
//
// A campaign without a seed takes it from the environment variable CHAOSTEST_SEED, or else a random one.
//
// Tests may run in parallel, and stop gracefully before their -timeout. [Build] builds a server from a main package. For the memory
// server, add "tool chaosctl/cmd/ai-memory" to your go.mod.
//
// # Single faults
//
// For faults with your own assertions, [Up] starts a cluster for one test. [Connect] joins the cluster of chaosctl up. So does
// [upclient.Connect], which does not compile all of chaosctl.
//
// # Testing your own parts
//
// Package chaos explains how to write each part. Add it to the registry of [Main], and test it:
//
//   - [CheckFaults] injects a fault. Its heal must also work twice, with a canceled context, and after the node has died.
//   - [MustFail] tests a checker with a system that has the bug. examples/counter also tests one with small histories.
//   - [CheckSystem] runs one cycle without a fault, and one with a kill.
//   - [CheckLab] tries the signals, commands and links that a lab claims.
package chaostest
