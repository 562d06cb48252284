// Package joined makes and takes apart the errors of errors.Join.
package joined

import (
	"cmp"
	"errors"
	"sync"
)

// Split returns the single errors, however deeply they are joined.
func Split(err error) (all []error) {
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range several.Unwrap() {
			all = append(all, Split(one)...)
		}
	} else if err != nil {
		all = append(all, err)
	}
	return all
}

// Map replaces each single error. A nil result drops it.
func Map(err error, change func(error) error) error {
	all := Split(err)
	for i, one := range all {
		all[i] = change(one)
	}
	if len(all) == 1 {
		return all[0]
	}
	return errors.Join(all...)
}

// Each calls a function for all items at the same time, and joins the errors in the order of the items.
func Each[T any](items []T, do func(int, T) error) error {
	return errors.Join(concurrently(items, do)...)
}

// First is Each, but returns only the first error.
func First[T any](items []T, do func(int, T) error) error { return cmp.Or(concurrently(items, do)...) }

func concurrently[T any](items []T, do func(int, T) error) []error {
	errs := make([]error, len(items))
	var group sync.WaitGroup
	for i, item := range items {
		group.Go(func() { errs[i] = do(i, item) })
	}
	group.Wait()
	return errs
}
