package feature

import "context"

// AllowsProbes reports whether a context comes from AllowProbes.
func AllowsProbes(ctx context.Context) bool { return ctx.Value(allowedKey{}) != nil }
