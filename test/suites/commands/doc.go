// Package commands tests "chaosctl crash-points -- COMMAND" end to end. The script real-tools does that with published programs.
package commands
