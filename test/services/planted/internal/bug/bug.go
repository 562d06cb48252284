// Package bug holds the planted bug that this process runs with.
package bug

var selected string

// Select switches a bug on. Call it before any goroutine starts.
func Select(name string) { selected = name }

// Is reports whether the named bug is on.
func Is(name string) bool { return selected == name }
