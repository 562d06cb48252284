// Package reserved says which names of built-ins users cannot take. Users have named their own faults, workloads and checkers since
// fcdceb1c, so whatever was built in later gives way to them.
package reserved

import (
	"slices"
	"strings"
)

// The names that were built in later. TestNewBuiltinsGiveWay in the package catalog finds a missing one.
const (
	Faults    Except = "crash_at replace_member server_error"
	Workloads Except = "operations drivers calls watch lock large-values"
	Checkers  Except = "operations_accepted offset_conflicts earlier_keys version_regression version_divergence service_assertions wrong_responses " +
		"watch_phantoms watch_repeats watch_agreement watch_order watch_progress watch_gaps lock_exclusion lock_renewal lock_tokens lock_expiry " +
		"all_or_nothing provider_duplicates"
)

// Except reserves all names except those that it lists.
type Except string

// GivesWay reports whether a user can take the name of a built-in.
func (e Except) GivesWay(name string) bool { return slices.Contains(strings.Fields(string(e)), name) }

// Taken returns the names that are not free. Built-ins must come first.
func (e Except) Taken(names []string) (taken []string) {
	for i, name := range names {
		if !e.GivesWay(name) || slices.Contains(names[:i], name) {
			taken = append(taken, name)
		}
	}
	return taken
}

// WithoutReplaced returns a list without the built-ins whose name a later entry has taken.
func WithoutReplaced[T any](e Except, all []T, hasName func(T, string) bool) []T {
	for name := range strings.FieldsSeq(string(e)) {
		matches := func(entry T) bool { return hasName(entry, name) }
		if i := slices.IndexFunc(all, matches); i >= 0 && slices.ContainsFunc(all[i+1:], matches) {
			all = slices.Concat(all[:i], all[i+1:])
		}
	}
	return all
}
