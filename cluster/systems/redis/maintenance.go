package redis

import (
	"context"
	"strings"
	"time"

	"chaosctl/cluster/system"
)

func settings() []system.Setting {
	const gibibyte = 1 << 20
	return []system.Setting{
		{Name: "rewrite_kb", Default: "256", Min: 1, Max: gibibyte, Help: "size of the append-only file from which Redis rewrites it"},
		{Name: "backlog_kb", Default: "64", Min: 16, Max: gibibyte, Help: "changes that a replica may miss before it needs a full copy"},
	}
}

// thresholds returns the arguments for the settings.
func thresholds(values map[string]string) (args []string) {
	for _, s := range [][2]string{{"rewrite_kb", "--auto-aof-rewrite-min-size"}, {"backlog_kb", "--repl-backlog-size"}} {
		if value := values[s[0]]; value != "" {
			args = append(args, s[1], value+"kb")
		}
	}
	return args
}

func actions() []system.Action {
	action := func(name, summary string, command ...string) system.Action {
		return system.Action{Name: name, Summary: summary, Interval: 100 * time.Millisecond, Run: func(ctx context.Context, t system.ActionTarget) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			_, err := ask(ctx, server(t.Node.Address()), command...)
			if err != nil && strings.Contains(err.Error(), "already in progress") { // with low thresholds, Redis often starts the work itself
				return nil
			}
			return err
		}}
	}
	return []system.Action{
		action("rewrite_aof", "rewrite the append-only file of one node in the background", "BGREWRITEAOF"),
		action("save", "write a snapshot of one node in the background", "BGSAVE", "SCHEDULE"),
	}
}
