// Package arch tests the architecture: which packages may import which, and rules for every source file.
package arch
