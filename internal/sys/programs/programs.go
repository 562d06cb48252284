// Package programs lets code find out whether this executable runs a cluster.Program. One that was written for a release
// knows only the programs of that release, and would run its own main instead.
package programs

import (
	"context"
	"slices"
)

type key struct{}

// With returns a context which says that this executable runs the named programs.
func With(ctx context.Context, names ...string) context.Context {
	return context.WithValue(ctx, key{}, names)
}

// Has reports whether this executable is known to run a program.
func Has(ctx context.Context, name string) bool {
	names, _ := ctx.Value(key{}).([]string)
	return slices.Contains(names, name)
}
