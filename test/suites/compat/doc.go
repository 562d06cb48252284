// Package compat checks that the stored data of all releases, and the documented programs of the newest one, work with this tree.
// See docs/contributing/releasing.md.
package compat
