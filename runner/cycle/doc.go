// Package cycle runs one cycle: it starts a cluster, runs a workload, injects faults while requests are in flight, heals them, waits
// until the nodes agree, and reads them in full.
//
// Runner.Run is the entry point, and Inputs holds all that it needs. The type cycle is one run, and cycle.stages lists its stages:
//
//	start, warm-up,
//	for each round: load with faults, settle the survivors, restart the killed nodes, settle all,
//	final read
//
// The parts of a cycle own the state and do the work; newCycle shows which part uses which. They write what happens into a history,
// and the checkers derive the verdict from that alone.
//
// # Terms
//
//   - A round is a group of faults in a schedule. After a round, the cycle usually waits until the service has recovered.
//   - A chain is a schedule with bursts, which are fixed numbers of changes for each round. A round that follows "at once" waits only
//     for a new acknowledgement.
//   - A solo round runs one operation while all other clients rest, so that any damage belongs to that operation.
//   - An attempt is a run of a cycle with its own random choices. Later attempts have longer faults.
//
// # Running a cycle again
//
// Some results say more about the harness or the host than about the service. The cycle then runs again, and the new result replaces
// the old one. finishedRun.rerunReasons lists all such reasons.
package cycle
