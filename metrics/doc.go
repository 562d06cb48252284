// Package metrics defines the record of a cycle, the summary of a campaign, and the statistics that compare campaigns. It knows no
// processes, HTTP or files.
//
// # How a failure gets its title
//
// A failure has a title for people, a [Signature] that identifies it across cycles, a [Scope] that separates failures with one
// signature, and a cause ([Attribution]) that names its faults. Package failure compares the middle two. They arise in six steps:
//
//  1. Each checker judges the history of a cycle, and returns a [Finding]. One bug often fails several checkers.
//  2. [NewRecord] turns the failed findings into one [Symptom] for each failure (symptomsOf). A crash or an outage takes its title and
//     signature from its kind and the service's own message. So does an assertion. Any other symptom takes them from its finding,
//     but a stale read or a returning delete can count as divergence or data loss. A finding that only follows from another failure
//     gets no symptom, and is listed in Symptom.Following.
//  3. If the history links a symptom to a request that a fault has hit, the title gains that request and its outcome (traced,
//     Symptom.interruptedBy). If several requests may be the cause, the symptom keeps them as [Candidates].
//  4. The campaign runs trials: extra cycles with fewer or milder faults. It stores their results as a [Diagnosis]. A [Narrowing] says
//     which candidates cause the failure.
//  5. [Record.Failures] applies these results. A narrowing adds the request to the title, as in step 3. The smallest trial that has
//     failed supplies the final title and the cause (attributed). Without a trial, the title stays, and the cause lists the faults
//     before the symptom.
//  6. The summary counts the symptoms with one signature and scope as one [Failure], and known ones apart from new ones. It takes
//     the title of one example: a cycle that is traced to a request, or else the simplest one (ledger). [Failure.Headline] adds
//     the old writes, the disk or the operation of the scope. The one-screen result joins related failures into a problem, and
//     derives its title from theirs (package problem).
//
// The signature is fixed in step 2. The later steps can change the title and the scope, but never the signature.
//
// # Examples
//
// A cycle pauses a node and then cuts the power, and acknowledged writes are missing. Several checkers fail, but they yield one
// symptom with the signature "data loss" and the title "Acknowledged writes are lost". Trials then run each fault alone. If the power
// cut alone loses writes and a kill in its place does not, the headline is "Acknowledged writes are lost (at a power cut)". If the
// kill loses them too, the cause is the kill, and the headline does not mention a power cut.
//
// A cycle breaks the invariant charged_once. The signature is "invariant: charged_once", and the title begins as "The invariant
// charged_once is broken". The history shows that a fault has dropped the response to the COMMIT of the order that was charged twice.
// So the title becomes "order breaks charged_once if the response to api → db: COMMIT is lost".
package metrics
