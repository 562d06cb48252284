package adapter

import (
	"context"
	"time"

	"chaosctl/cluster/system"
)

func walSetting() system.Setting {
	return system.Setting{Name: "max_wal_mb", Default: "4", Min: 2, Max: 1 << 20, Help: "size of the write-ahead log that causes a checkpoint"}
}

func actions() []system.Action {
	return []system.Action{
		{Name: "checkpoint", Summary: "write all changed pages of one node to its disk", Run: statement("CHECKPOINT")},
		{Name: "vacuum", Summary: "remove dead rows and freeze the others, on the primary", Node: "primary", Run: statement("VACUUM (FREEZE) rows, lists")},
		{
			Name: "switch_wal", Summary: "begin a new file of the write-ahead log, on the primary", Node: "primary",
			Interval: time.Second, Run: statement("SELECT pg_switch_wal()"), // nodes keep every file
		},
	}
}

func statement(sql string) func(context.Context, system.ActionTarget) error {
	return func(ctx context.Context, t system.ActionTarget) error {
		var own connections
		defer own.closeAll()
		conn, err := own.get(ctx, t.Node.Address())
		if err != nil {
			return err
		}
		defer own.put(conn)
		_, _, err = conn.exec(ctx, sql)
		return err
	}
}
