// Package search chooses the faults of a campaign that names none. A Generator writes the schedules of cycles, and learns from their
// records. It starts no process.
//
// # Terms
//
//   - A target is one fault at one place, such as "pause the database" or "lose the response to COMMIT".
//   - A try is one use of a target. It is a hit if the fault had an effect, and a miss otherwise. The test of a guarantee may also need
//     its cycle to pass (target.needsPass).
//   - A move holds the faults of one try. Most moves are one round of a schedule.
//   - A chain is a cycle whose moves follow each other without a wait for full recovery.
//   - A burst is the number of changes that the clients send in a round.
//   - An activity is a family of targets, such as the faults on roles, on links, or at requests.
//   - The table is a tree of all targets. The activities are its first level, and the targets are its leaves.
//
// # Where targets come from
//
// Generator.addTargets adds the targets that follow from the description of the service: its guarantees, its roles, and the kinds of
// fault that suit it. Some cycles also record a profile of the service's file calls, functions, links and requests. Each new place in
// a profile adds targets (places.add), as in ALICE (Pillai et al., 2014) and Filibuster (Meiklejohn et al., 2021).
//
// With Settings.Surveys, the search opens with the survey: a cycle without faults that measures the service. It shows which requests
// each operation causes. The sweep does not wait for it, and has no targets in the table: Sweep writes its cycles.
//
// # How the next fault is chosen
//
//  1. Generator.nextCycle leaves out the targets that need more time than remains. Apart from first tries, it also tends to leave out
//     the kinds of fault that keep repeating a failure (repeatCounts).
//  2. table.next takes the highest priority that a remaining target has: lengthy waits, the tests of guarantees in a fixed order,
//     then some silent faults, then the other first tries. A target has no priority while a try is pending, and loses it with its
//     first hit or after a few misses (target.urgency). Targets without a priority are tried "in depth", again and again, unless they
//     are meant for one try.
//  3. branch.choose decides between the targets of that priority. From the root down, it enters the branch that has had the least time
//     for its share. Tuning holds the shares. Rank and then the seed break ties. For a surveyed service with different roles, the
//     other first tries form one group, and table.choose also counts the time that each would take.
//  4. writeChain makes the chosen target the first move of a cycle. It adds further targets of the same activity and setup, also with
//     branch.choose. A chain that began with a first try prefers other first tries. Each target's write function turns it into faults
//     with nodes, parameters and durations.
//  5. book charges the estimated time of each move to its target and to the branches above it, so the next choice goes elsewhere.
//     The nth try of a target costs n times as much, unless its parameters are drawn anew. Some waits count only in part.
//  6. When the cycle has run, Generator.Learn corrects these charges with the measured time. A miss, or a cycle that only repeats a
//     failure, costs Tuning.WasteFactor times as much.
//
// # Example
//
// Suppose that a store with three equal nodes has had all its first tries, and has only two activities. "roles" has the share 1 and
// has been charged 9 s. "errors" has the share 1.5 and has been charged 17 s. branch.progress adds one second and divides by the
// share, which gives 10 and 12. So "roles" is further behind.
//
// Below "roles", suppose that the kills have had 6 s and the pauses 3 s. The next cycle therefore begins with a pause. If that is
// booked at 4 s, the pauses stand at 7 s, and a kill becomes the second move of the chain. "roles" then stands above 14, so the cycle
// after this one belongs to "errors".
package search
