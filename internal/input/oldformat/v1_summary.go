package oldformat

// convertSummary keeps the names of faults, because the files with their totals have these names.
func convertSummary(o object) {
	convertSettings(child(o, "config"))
	names{"planted_loss": "seeded_loss"}.renameKeys(o)
	loss := child(o, "seeded_loss")
	names{"why": "reason"}.renameKeys(loss)
	checkers := list(loss, "checkers")
	for i := range checkers {
		checkers[i] = checkerNames().present(checkers[i])
	}
	groupLossClaim(o)
	for _, fault := range children(o, "faults") {
		groupLossClaim(fault)
		names{
			"convergence_bound": "legacy_convergence_bound", "worst_bound": "convergence_bound",
			"converge_p50": "converge_p50_ms", "converge_p95": "converge_p95_ms", "never_settled": "never_converged",
			"reconnect_p50": "reconnect_p50_ms", "reconnect_p95": "reconnect_p95_ms",
			"least_inside": "min_contained", "repeated": "duplicate_cycles",
		}.renameKeys(fault)
		for _, check := range children(fault, "checks") {
			convertCheck(check)
		}
	}
}

func convertCheck(check object) {
	names{"named": "example_keys", "affected": "example_cycles", "why": "reason"}.renameKeys(check)
	checkerNames().renameValues("checker", check)
	for _, verdict := range []string{"pass", "inconclusive", "error", "fail"} { // the worst one is last
		if integer(child(check, "cycles")[verdict]) > 0 {
			check["verdict"] = verdict
		}
	}
	check["gating_verdict"] = "pass"
	if integer(check["gating"]) > 0 && has(check, "verdict") {
		check["gating_verdict"] = check["verdict"]
	}
}

func groupLossClaim(o object) {
	claim := object{}
	for old, present := range (names{
		"claim": "text", "confidence": "confidence", "n_sound": "counted", "n_lossy": "lossy", "loss_rate_lower": "lower",
		"loss_rate_upper": "upper", "n_not_counted": "uncounted", "not_counted": "uncounted_examples",
	}) {
		claim[present] = o[old]
		delete(o, old)
	}
	names{"why": "reason"}.renameKeys(children(claim, "uncounted_examples")...)
	o["loss_claim"] = claim
}
