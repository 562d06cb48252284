package describe

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/metrics/history"
)

// concurrentReadBacks is low, because development servers accept few connections at a time.
const concurrentReadBacks = 4

// maxMissingKeys is the number of operations that an evaluation names.
const maxMissingKeys = 1000

// maxErrorTime bounds the sum of the waits for server errors in one evaluation. With an empty pool, each may take seconds.
const maxErrorTime = 8 * time.Second

// readBack evaluates an invariant with each. It sends one request for each acknowledged operation that no other one has undone.
// With a time, it only looks for a later operation that fails. It begins with the newest, which a worker does last.
func (a auditor) readBack(ctx context.Context, n cluster.NodeConfig, i invariantRequest, since time.Time) history.Evaluation {
	return a.readBackBetween(ctx, n, i, since, time.Now())
}

func (a auditor) readBackBetween(ctx context.Context, n cluster.NodeConfig, i invariantRequest, since, until time.Time) history.Evaluation {
	entries, mayLack, doubt := a.expected(i)
	isPartial := !since.IsZero()
	if isPartial {
		entries = slices.DeleteFunc(entries, func(e ledgerEntry) bool { return e.began.Before(since) || e.began.After(until) })
		slices.Reverse(entries)
	}
	var broken, errorTime atomic.Int64
	results := make([]*history.Evaluation, len(entries))
	var isUndecided atomic.Bool // a node that does not respond would cost a timeout for every operation
	var group errgroup.Group
	group.SetLimit(concurrentReadBacks)
	for index := range entries {
		group.Go(func() error {
			mayStop := isPartial || time.Duration(errorTime.Load()) > maxErrorTime
			if isUndecided.Load() || mayStop && broken.Load() > int64(mayLack) {
				return nil
			}
			began := time.Now()
			e := a.readBackOne(ctx, n, i, &entries[index])
			if e.Missing != nil && e.Missing.Unanswered > 0 {
				errorTime.Add(int64(time.Since(began)))
			}
			results[index] = &e
			if e.IsBroken() {
				broken.Add(1)
			} else if !e.Holds {
				isUndecided.Store(true)
			}
			return nil
		})
	}
	_ = group.Wait() // the results have the errors
	sum := sumUp(entries, results, mayLack)
	if sum.Holds && doubt != "" {
		return history.Evaluation{Problem: doubt}
	}
	return sum
}

// sumUp joins the evaluations of single operations. Those that were not sent are nil.
func sumUp(entries []ledgerEntry, results []*history.Evaluation, mayLack int) history.Evaluation {
	sum := history.Evaluation{Checked: len(entries)}
	var undecided *history.Evaluation
	var missing history.Missing
	for index, e := range results {
		switch {
		case e == nil || e.Holds:
		case !e.IsBroken():
			undecided = e
		default:
			if missing.Count == 0 {
				sum.Detail = e.Detail
			}
			if missing.Count < maxMissingKeys {
				missing.Keys = append(missing.Keys, entries[index].progress.seen.Key)
			}
			missing.Count++
			missing.Unanswered += e.Missing.Unanswered
			missing.Refused += e.Missing.Refused
			missing.Surplus += e.Missing.Surplus
		}
	}
	switch {
	case missing.Count > mayLack:
		sum.Missing = &missing
		return sum
	case undecided != nil:
		return *undecided
	}
	return history.Evaluation{Holds: true, Checked: len(entries), Tolerated: missing.Count}
}

// readBackOne asks as the client that has sent the operation, because others may not see its data.
func (a auditor) readBackOne(ctx context.Context, n cluster.NodeConfig, i invariantRequest, entry *ledgerEntry) history.Evaluation {
	asked := a.ledger.now()
	call := request.Call{Variables: entry.progress.addTo(a.variables(n))}
	call.Lists = func(condition string) (map[string]string, error) {
		lists, err := a.ledger.lists(condition, asked, time.Time{})
		if err == nil {
			lists[request.OperationVariable] = entry.text
		}
		return lists, err
	}
	var got request.Response
	patient, cancel := context.WithTimeout(ctx, i.Timeout())
	defer cancel()
	_ = cluster.Await(patient, setupInterval, func(context.Context) error { // got has the error
		got, _ = a.fetch(ctx, sender{session: a.session, client: entry.progress.owner}, i.Request, call)
		if got.Code == http.StatusTooManyRequests {
			return got.Err()
		}
		return nil
	})
	if ctx.Err() != nil {
		return history.Evaluation{Error: context.Cause(ctx).Error()}
	}
	leadsElsewhere := got.IsRedirect() && !got.IsListed()
	isAboutData := got.WasSent() && !leadsElsewhere && got.Code != http.StatusUnauthorized && got.Code != http.StatusTooManyRequests
	e := a.evaluationOf(ctx, i, got, isAboutData)
	if !e.IsBroken() {
		return e
	}
	if got.Rejection == nil {
		e.Detail = strings.TrimSuffix(fmt.Sprintf("status %d: %s", got.Code, e.Detail), ": ")
	}
	e.Missing = &history.Missing{Count: 1}
	switch {
	case got.Code >= http.StatusInternalServerError:
		e.Missing.Unanswered = 1
	case got.Code == http.StatusNotFound, got.Code == http.StatusGone:
	case got.Code >= http.StatusBadRequest:
		e.Missing.Refused = 1
	case got.Rejection != nil && i.HasSurplus(ctx, got, call):
		e.Missing.Surplus = 1
	}
	return e
}

// expected returns the operations that must be readable. mayLack counts the undoing operations that have lost the response which
// names their target. The doubt says why an operation that is left out may have been lost instead.
func (a auditor) expected(i invariantRequest) (entries []ledgerEntry, mayLack int, doubt string) {
	entries = a.ledger.find(i.each, request.AckedList)
	for _, name := range i.undoneBy {
		undoing := a.requests.operations[name]
		names := sharedNames(a.requests.operations[i.each], undoing)
		undoneAt := map[string]int{}
		unmatched := map[string][]int{} // by target: when each undoing attempt began
		isChosenByService := !slices.ContainsFunc(names, func(name string) bool {
			_, isDrawn := a.requests.operations[i.each].values[name]
			return isDrawn
		})
		for _, e := range a.ledger.find(name, request.AckedList, request.UnknownList) {
			if !e.mayHaveChanged(undoing) {
				continue
			}
			target, isKnown := identify(e.progress.addTo(expand.Variables{}).Values, names)
			unmatched[target] = append(unmatched[target], slices.Repeat([]int{e.beganAt}, 1+len(e.progress.seen.Attempts))...)
			switch {
			case !isKnown:
				mayLack++
			case e.ackedAt == 0: // it may take effect at any time
				undoneAt[target] = a.ledger.now() + 1
			default:
				undoneAt[target] = max(undoneAt[target], e.endedAt)
			}
		}
		undone := map[string][]int{} // by target: when each operation was acknowledged
		entries = slices.DeleteFunc(entries, func(e ledgerEntry) bool {
			values := e.progress.addTo(expand.Variables{}).Values
			if _, hasOwn := values[keyValue]; !hasOwn {
				values[keyValue] = e.progress.seen.Key
			}
			target, _ := identify(values, names) // an acknowledged operation has all its values
			if undoneAt[target] <= e.beganAt {   // a later operation may get the id of an undone one
				return false
			}
			undone[target] = append(undone[target], e.ackedAt)
			return true
		})
		for target, acked := range undone {
			if isChosenByService && lacksUndoing(acked, unmatched[target], mayLack) {
				doubt = fmt.Sprintf("more operations %s have the same %s than %s has undone, so one may be lost: let %[3]s save key, or a unique id",
					i.each, strings.Join(names, " and "), name)
			}
		}
	}
	return entries, mayLack, doubt
}

// lacksUndoing takes the times of the operations that got one id, and of the attempts to undo that. A service may give an id again only
// after it has undone the last holder. Each spare attempt has an unknown target.
func lacksUndoing(acked, undoing []int, spare int) bool {
	slices.Sort(acked)
	slices.Sort(undoing)
	for earlier, at := range acked {
		freed, _ := slices.BinarySearch(undoing, at)
		if freed+spare < earlier {
			return true
		}
	}
	return len(undoing)+spare < len(acked)
}

// mayHaveChanged reports whether an operation has got as far as a step that is no read.
func (e *ledgerEntry) mayHaveChanged(o operationRequests) bool {
	return e.ackedAt > 0 || slices.ContainsFunc(o.steps[:len(e.progress.seen.Steps)], func(r *request.Request) bool { return !r.IsRead() })
}

// keyValue is the name under which an undoing operation can save the {{.Key}} of its target.
const keyValue = "key"

// sharedNames returns the names of the values by which one operation says which other one it undoes.
func sharedNames(done, undoing operationRequests) []string {
	names := undoing.valueNames()
	if slices.Contains(names, keyValue) {
		return []string{keyValue}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(done.valueNames(), name) })
}

// identify joins some values, and reports whether all of them exist.
func identify(values map[string]string, names []string) (string, bool) {
	var parts []string
	for _, name := range names {
		value, exists := values[name]
		if !exists {
			return "", false
		}
		parts = append(parts, value)
	}
	return fmt.Sprintf("%q", parts), true
}
