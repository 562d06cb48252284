package crashcommand

import (
	"testing"

	"chaosctl/cluster/sqlstate"
)

func TestOnlyLogsAreNoDamage(t *testing.T) {
	rows := func(table string, lacksRows bool, columns ...sqlstate.Object) sqlstate.Difference {
		return sqlstate.Difference{Object: sqlstate.Object{Table: table}, IsOfData: true, LacksRows: lacksRows, Columns: columns}
	}
	attempts := sqlstate.Object{Name: "attempts"}
	l := logs{hasOtherWork: true, sources: map[string]bool{"schema_history": true}}
	for _, c := range []struct {
		sqlstate.Difference
		isDamage bool
	}{
		{rows("ops.JobRun", true), false},
		{rows("log_entries", false), false},
		{rows("run_fees", false), true},
		{rows("payment_history", true), true},
		{rows("catalog", false), true},
		{rows("schema_history", false), false},
		{rows("schema_history", true), true},
		{rows("jobs", false, attempts), false},
		{rows("jobs", false, attempts, sqlstate.Object{Name: "paid"}), true},
		{sqlstate.Difference{Object: sqlstate.Object{Table: "job_runs"}, Text: "is missing"}, true},
	} {
		if damage, _ := l.split([]sqlstate.Difference{c.Difference}); len(damage) > 0 != c.isDamage {
			t.Errorf("%+v is damage: %v", c, !c.isDamage)
		}
	}
}
