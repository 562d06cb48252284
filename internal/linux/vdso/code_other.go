//go:build !amd64

package vdso

func newFunctions(Skew) [][]byte { return nil }
