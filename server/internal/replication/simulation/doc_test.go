//go:build integration

// Package simulation tests replication with whole clusters in one process: on a simulated network, clock and disk, and
// with faults that one seed determines.
package simulation
