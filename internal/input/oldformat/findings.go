package oldformat

import (
	"strings"

	"chaosctl/internal/input/message"
)

// addGuarantees derives the guarantee of each finding from its checker.
func addGuarantees(record object) {
	guarantees := names{
		"acked_lost": "durable", "under_replicated": "durable", "crash_durability": "durable", "lost_update": "durable",
		"monotonic_reads": "durable", "stale_read": "durable", "false_ack": "durable", "false_ack_degraded": "durable",
		"convergence": "converges", "divergence": "converges", "resurrected": "converges", "late_replication": "converges",
		"catches_up": "catches-up", "growth": "bounded", "read_your_writes": "read-your-writes", "linearizable": "linearizable",
	}
	for _, f := range children(record, "findings") {
		if guarantee := guarantees[textOf(f, "checker")]; guarantee != "" && !has(f, "guarantee") {
			f["guarantee"] = guarantee
		}
	}
}

func addSignatures(record object) {
	for _, f := range children(record, "findings") {
		if f["verdict"] == "fail" && !has(f, "signature") {
			f["signature"], f["title"] = nameFailure(f)
		}
	}
}

// nameFailure knows the checkers up to format 5.
func nameFailure(finding object) (signature, title string) {
	checker, guarantee := textOf(finding, "checker"), textOf(finding, "guarantee")
	name := message.OneLine(checker)
	if has(child(finding, "numbers"), "evaluations") && guarantee == checker { // an invariant may have the name of a checker
		return "invariant: " + name, "The invariant " + name + " is broken"
	}
	hasOtherRows := checker == "earlier_keys" && guarantee != "durable" && guarantee != ""
	hasOtherIDs := checker == "duplicate" && !strings.Contains(textOf(finding, "reason"), "on one node")
	if hasOtherRows || hasOtherIDs {
		checker = "convergence"
	}
	switch checker {
	case "acked_lost", "earlier_keys", "lost_appends", "lost_update":
		return "data loss", "Acknowledged writes are lost"
	case "lost_messages":
		return "data loss", "Acknowledged messages are lost"
	case "crash_durability", "monotonic_reads":
		return "data loss", "A node loses acknowledged writes"
	case "under_replicated", "false_ack", "false_ack_degraded":
		return "data loss", "Acknowledged writes have too few copies"
	case "stale_read", "read_your_writes", "version_regression":
		return "stale read", "Reads miss acknowledged writes"
	case "linearizable":
		return "stale read", "Operations are not linearizable"
	case "convergence", "catches_up", "divergence", "late_replication", "version_divergence", "equal_lists":
		return "divergence", "The nodes do not converge"
	case "resurrected":
		return "deleted data returns", "Deleted keys return"
	case "corrupted":
		return "corrupted data", "A node has corrupted data"
	case "corruption_served":
		return "corruption served", "A node serves data from damaged files"
	case "phantom", "unexpected_messages":
		return "phantom data", "Data appears that was refused or never written"
	case "duplicate":
		return "duplicate keys", "A key exists twice"
	case "namespace_leak":
		return "namespace leak", "Rows appear in another namespace"
	case "isolation":
		return "isolation anomaly", "Transactions break their isolation level"
	case "repeated_messages":
		return "repeated messages", "Consumed messages are delivered again"
	case "reordered_messages":
		return "reordered messages", "Messages are delivered out of order"
	case "offset_conflicts":
		return "offset conflict", "Records do not stay at their offsets"
	case "growth":
		return "resource leak", "A node's resource usage grows faster than its data"
	}
	return "check: " + name, "The check " + name + " fails"
}
