package etcd

import (
	"context"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"chaosctl/cluster/system"
)

const (
	snapshotCount   = "snapshot_count"
	catchUpEntries  = "snapshot_catchup_entries"
	compactionBatch = "compaction_batch_limit"

	maxThreshold   = 1_000_000
	versionTimeout = 5 * time.Second
)

// settings are low enough for snapshots in each cycle. A member that was away briefly still catches up from the log.
func settings() []system.Setting {
	return []system.Setting{
		{Name: snapshotCount, Default: "200", Max: maxThreshold, Help: "entries between two snapshots; 0 for the default of etcd"},
		{Name: catchUpEntries, Default: "200", Max: maxThreshold, Help: "entries that a member may lag before it gets a snapshot; 0 for the default of etcd"},
		{Name: compactionBatch, Default: "200", Max: maxThreshold, Help: "revisions per step of a compaction; 0 for the default of etcd"},
	}
}

type thresholds struct {
	values map[string]string // of the settings
	prefix func() string     // of the variables
}

// apply uses variables for the settings that only some versions have: etcd ignores unknown variables, but no unknown flags.
func (t *thresholds) apply(cmd *exec.Cmd) {
	if t.prefix != nil { // by default, a watch gets a progress mark every ten minutes
		cmd.Env = append(cmd.Env, t.prefix()+"WATCH_PROGRESS_NOTIFY_INTERVAL=200ms")
	}
	for _, s := range settings() {
		switch value := t.values[s.Name]; {
		case value == "" || value == "0":
		case s.Name == snapshotCount:
			cmd.Args = append(cmd.Args, "--snapshot-count", value)
		default:
			cmd.Env = append(cmd.Env, t.prefix()+strings.ToUpper(s.Name)+"="+value)
		}
	}
}

// variablePrefix selects one of two names, because etcd 3.6 refuses to get both.
func variablePrefix(program string) string {
	ctx, cancel := context.WithTimeout(context.Background(), versionTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "--version")
	cmd.WaitDelay = time.Second
	output, _ := cmd.Output() // the program may only be on other hosts
	if regexp.MustCompile(`etcd Version: 3\.[0-5]\.`).Match(output) {
		return "ETCD_EXPERIMENTAL_"
	}
	return "ETCD_"
}
