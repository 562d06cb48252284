package suite

import (
	"fmt"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
)

// attempts are those of a call that a fault has hit.
type attempts struct {
	first, last response
	isRetried   bool
	// What the first attempt has done, if it was retried. The changes are nil if they are unknown.
	stored    effects.Changes
	delivered []request
}

// leftNoTrace reports whether the first attempt has changed nothing. The rows show whether a transaction was rolled back.
func (a attempts) leftNoTrace() bool {
	return len(a.stored) == 0 && !slices.ContainsFunc(a.delivered, func(q request) bool { return !q.IsRead && (!q.IsSQL || a.stored == nil) })
}

type verdict struct {
	result     history.CallResult
	difference string
	effect     history.Effect
	isDoubled  bool // only the retry has stored its rows twice
	awaitsWork bool // a request that follows the response has not come
	atProvider bool
	isProven   bool
}

// judge takes all changes and requests of the attempts. The call may have been any of the variants, so the best verdict counts.
func (a attempts) judge(variants []*variant, found effects.Changes, delivered []request) verdict {
	if len(variants) == 0 {
		return verdict{result: history.CallClean}
	}
	order := []history.CallResult{history.CallClean, history.CallExcused, history.CallRepeated, history.CallDeviant, history.CallDamaged, history.CallRefused}
	verdicts := each.Map(variants, func(v *variant) verdict { return a.judgeAs(v, found, delivered) })
	return slices.MinFunc(verdicts, func(x, y verdict) int { return slices.Index(order, x.result) - slices.Index(order, y.result) })
}

func (a attempts) judgeAs(v *variant, found effects.Changes, delivered []request) verdict {
	isAnswered := a.last.status == v.status() || !a.last.isError()
	hasRows := v.usual != nil && found != nil && (a.stored != nil || !a.isRetried)
	var whole history.Effect
	if hasRows {
		whole = v.usual.Effect(found, true)
	}
	wasStored := a.isRetried && a.hadStoredAll(v, hasRows) && !lacksOtherWrite(v, delivered)
	repeated, missing := repeatedWrites(v, delivered), missingRequests(v, delivered)
	result := verdict{result: history.CallClean, difference: describeRequests("with a second ", repeated) + describeRequests("without ", missing)}
	result.atProvider = slices.ContainsFunc(slices.Concat(repeated, missing), request.changesProvider)
	if isAnswered {
		result.awaitsWork = !hasLateWrites(v, delivered)
	}
	switch {
	case wasStored && !a.last.isServerError() && len(whole.Damage) == 0 && !a.hasRetryWritten(v, delivered):
		return verdict{result: history.CallExcused}
	case wasStored && isAnswered:
		result.isDoubled = whole.Kind() == history.DoneTwice && len(whole.Damage) > 0
		result.difference = "a repetition: " + describeEffect(whole) + result.difference
	case a.isRetried && hasRows && v.usual.Effect(a.stored, false).Kind() == history.HalfDone:
		result.effect = v.usual.AfterRetry(v.usual.Effect(a.stored, false), found, isAnswered)
	case isAnswered:
		result.effect = whole
	}
	switch {
	case result.effect.Kind() != "" && len(result.effect.Damage) > 0:
		result.result = history.CallDamaged
		result.difference = fmt.Sprint(result.effect.Kind(), " ", result.effect.Damage)
	case !isAnswered:
		result = verdict{result: history.CallRefused, difference: fmt.Sprint("status ", a.last.status)}
	case !a.isRetried && len(repeated) > 0 && len(missing) == 0 && result.effect.Kind() == "" && a.last.status == v.status():
		result.result = history.CallRepeated
	case result.difference != "" || result.effect.Kind() != "" || a.last.status != v.status():
		result.result = history.CallDeviant
		result.difference = fmt.Sprint("status ", a.last.status, " ", describeEffect(result.effect), result.difference)
	default:
		isRolledBack := func(q request) bool { _, most := v.counts(q); return q.isInsert() && countOf(q, delivered) > most }
		result.result = cleanUnless(slices.ContainsFunc(delivered, isRolledBack))
	}
	return result
}

// cleanUnless excuses a call whose insert was rolled back. That has used up an id, and a test on new data may expect the id 1.
func cleanUnless(hasUsedUpID bool) history.CallResult {
	if hasUsedUpID {
		return history.CallExcused
	}
	return history.CallClean
}

// lacksOtherWrite reports whether a change outside the database, such as a job for a queue, has never reached its server.
func lacksOtherWrite(v *variant, delivered []request) bool {
	return slices.ContainsFunc(v.writes(0), func(q request) bool { return !q.IsSQL && countOf(q, delivered) == 0 })
}

// hasRetryWritten reports whether the retry has repeated a change outside the database.
func (a attempts) hasRetryWritten(v *variant, delivered []request) bool {
	return slices.ContainsFunc(repeatedWrites(v, delivered), func(q request) bool { return countOf(q, delivered) > countOf(q, a.delivered) })
}

// hadStoredAll asks the rows if the call has any that matter, and otherwise its requests.
func (a attempts) hadStoredAll(v *variant, hasRows bool) bool {
	if hasRows {
		if made, lacking := v.usual.Stored(a.stored); made+lacking > 0 {
			return lacking == 0
		}
	}
	writes := v.writes(0)
	return len(writes) > 0 && !slices.ContainsFunc(writes, func(q request) bool { return countOf(q, a.delivered) == 0 })
}

func describeEffect(e history.Effect) string {
	if e.Kind() == "" {
		return ""
	}
	return string(e.Kind()) + " "
}

// repeatedWrites returns the changes outside the database that have come more often than in any recorded call.
func repeatedWrites(v *variant, delivered []request) []request {
	return each.Filter(v.writes(0), func(q request) bool {
		_, most := v.counts(q)
		return !q.IsSQL && countOf(q, delivered) > most
	})
}

// missingRequests returns those that each recorded call has sent, and that have never reached their servers.
func missingRequests(v *variant, delivered []request) []request {
	return each.Filter(v.calls[0].Requests, func(q request) bool {
		least, _ := v.counts(q)
		return least > 0 && countOf(q, delivered) == 0
	})
}

// describeRequests names the last change at a provider, which completes a dialog such as that of SMTP, or else the first request.
func describeRequests(prefix string, all []request) string {
	if atProvider := each.Filter(all, request.changesProvider); len(atProvider) > 0 {
		all = atProvider[len(atProvider)-1:]
	}
	if len(all) == 0 {
		return ""
	}
	return fmt.Sprint(prefix, all[0], " ")
}
