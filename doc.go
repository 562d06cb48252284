// Package chaos runs chaos campaigns: it starts a cluster, runs a workload, injects faults while requests are in flight, and checks
// what was acknowledged. A Registry names the faults, systems, workloads, checkers and labs of a program. With Main, the program
// has the whole command line of chaosctl:
//
//	func main() {
//		r := chaos.Builtin()
//		r.Faults = append(r.Faults, mydb.CorruptLog())
//		os.Exit(chaos.Main(r))
//	}
//
// Package chaostest runs campaigns in go test, and tests each kind of part. The module in the folder examples has one of each.
//
// # Running campaigns
//
// A program without [Main] calls [ServeChild] first, and then [Run]. The executable starts itself to run cycles, and these child
// processes build the registry again. Check a stored campaign with the program that ran it: a program that lacks one of its checkers
// never passes it.
//
// [Registry.Plan] does not test the features of the kernel. [Plan.Run] does, and refuses a search that needs a missing one. List the
// faults that need it in Campaign.Without.
//
// For workers, append natsengine.Program() to Registry.Programs to embed the engine. Otherwise an installed chaosctl runs it.
//
// # Writing a fault
//
// A [fault.Kind] declares the parameters and needs of a fault, as in examples/faults/fd_limit.go. Its [fault.Injector] changes a node, and
// returns evidence with a function that heals. The campaign calls that function after the parameter "for".
//
//   - Set Effective once you have observed the effect, and give at least one fact. Otherwise the cycle is inconclusive.
//   - Take random choices from Target.Rand, so that the same seed gives the same choices.
//   - If Inject fails halfway, undo its work with Target.Abort.
//   - Before a command changes a host, pass its undo to Target.Guard. Needs.Janitor names a program that removes anything that outlives
//     the sandbox.
//   - Implement [fault.Preparer] to act before nodes start. Many faults share a cluster, so install wrappers and proxies inside
//     [fault.Once]. Under chaosctl up, nodes start before any fault is known: Kind.Widest lists the parameters that prepare for all cases.
//   - A [fault.Softener] offers milder parameters to chaosctl minimize. A [fault.Outlaster] stays until the nodes have settled.
//   - Params.PortSet and Target.OnPorts add the parameter "port" to a network fault.
//   - Restart nodes with Node.Shutdown and Node.Start. Spec.Steps allows a long Inject, and Target.Pacer spreads the load over it.
//
// The search knows no fault by name. It reads the Variants, Weight and Tactics of a kind. With a tactic for [fault.OnRole], for example,
// it tries the fault on each role.
//
// Evidence can claim that the fault killed a node, and checkers then excuse that exit. So chaosctl verifies each claim, and a cycle with
// a false one cannot pass. It must see:
//
//   - for Killed and Restarted, that these nodes ended during the injection;
//   - for Stopped, stopped threads;
//   - for Isolated and Groups, that each link across the border drops packets;
//   - for Disk, killed nodes, changed files and a [fault.DiskLoser];
//   - for DiskFailed, a failed write or a failing disk rule;
//   - for Starved, a kill at the limit of the cgroup, or a lower limit of files;
//   - after a successful heal, no stopped node, lowered limit or cut link.
//
// Effective and the facts are not verified, and excuse nothing. A fault that panics, hangs or does not heal makes the campaign
// inconclusive.
//
// # Writing a checker
//
// A [check.Checker] judges the workloads of its Family, such as history.Rows, or all if that is empty. Title and Signature name its
// failures, and default to its Name. See examples/counter, which also has a system and a workload.
//
// Its function sees only the history of a cycle: operations, faults and readings of nodes. It returns [check.Pass], [check.Fail], or
// [check.Inconclusive] if evidence is missing. An operation with an unknown outcome may or may not have happened. To find the decisive
// event, chaosctl show runs the checker on ever shorter histories, unless [check.FailAt] names operations.
//
// # Writing a system
//
// A service that no description can express needs a [system.Kind]. Its adapter is a [cluster.Server]: Command starts a node, Ready waits
// for it, and Leader names the node that takes writes. A node may be a function of the same executable, listed in Kind.Programs. For a
// separate server, set Kind.Program and start Options.Program.
//
// The workload decides on further methods. The built-in ones on rows need [cluster.System]. A method must send a change only once, and may
// call it refused only if it cannot take effect. These parts are optional, and cluster/systems/etcd shows several:
//
//   - Kind.Actions, a Version in rows, and [cluster.Membership] with the capability ReplaceableMembers.
//   - Kind.Routed if a client library chooses the node. Report that node with [load.AnsweredBy].
//   - Kind.Binding for the plain lab, unless each node listens only at its own address. NodeConfig.Relays then has the addresses at which
//     faults can hit the connections of a node to other roles.
//   - [cluster.Feed] for watches, and [cluster.Locker] for locks. The search runs those workloads if Kind.OtherWorkloads names them.
//
// # Writing a workload
//
// A [load.Kind] builds a [load.Workload], which says what clients send and how a node is read. chaosctl runs the clients, records the
// outcomes, and waits until all nodes agree. Optional functions add a warm-up, last operations, or another meaning of "settled".
// Workload.Background runs clients that keep their own pace, such as watchers.
//
// # Writing a lab
//
// A lab decides where nodes run and how faults reach them. Its [lab.Kind] names its capabilities, and faults that need others are refused.
// Implement Lab, Cluster, Node and Process of package lab, or wrap a lab as examples/onecore does. These interfaces are optional:
//
//   - Remote, if the lab can lose a host.
//   - Guarded, if a host can undo commands without chaosctl.
//   - Watched, if other programs can undermine a partition.
//   - Supervised, if other programs restart nodes.
//
// If the nodes belong to someone else, set Kind.Attached to their number. Cluster.Start must then only find them, and Cluster.Close must
// leave them running. The safeguards of an existing service apply, with Ready as the health check and Campaign.Confirmed as consent.
// Workloads must write only under Env.Namespace. If chaosctl and its child process are both killed, only the lab can clean up.
package chaos
