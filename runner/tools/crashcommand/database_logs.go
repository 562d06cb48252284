package crashcommand

import (
	"regexp"
	"slices"

	"chaosctl/cluster/sqlstate"
)

// The last word of a name says what a table holds: job_runs and JobRun are logs, and run_fees is none.
var (
	logWords = `log|audit|trail|history|run|attempt|execution|heartbeat|session|stat|statistic|metric`
	logTable = regexp.MustCompile(`(^|[_.])(` + logWords + `)s?(_(entry|entries|record|line)s?)?$`)
)

// logs tells the records that a command keeps of its runs from its work. Each attempt may rightly add to those.
//
// No evidence can do that alone: a job adds a row to job_runs just as it adds one to payments, and may read neither. So the name must
// suggest a log, and evidence can overrule it. If a command changes nothing else, those tables are its work. If it reads one, as with
// schema_history, a missing row changes what later runs do.
type logs struct {
	hasOtherWork bool
	sources      map[string]bool // the tables that the command reads, in lower case
}

// findLogs takes the changes of an undisturbed run.
func findLogs(work []sqlstate.Difference, r *databaseRun) logs {
	return logs{hasOtherWork: slices.ContainsFunc(work, func(d sqlstate.Difference) bool { return !suggestsLog(d) }), sources: r.log.sources}
}

func suggestsLog(d sqlstate.Difference) bool {
	isOther := func(column sqlstate.Object) bool { return !sqlstate.CountsAttempts(column.Name) }
	countsAttempts := len(d.Columns) > 0 && !slices.ContainsFunc(d.Columns, isOther)
	return d.IsOfData && (countsAttempts || logTable.MatchString(sqlstate.SnakeCase(d.Table)) && !d.SuggestsLedger())
}

// split separates the differences that fail a point from those that are only listed.
func (l logs) split(all []sqlstate.Difference) (damage, ofLogs []sqlstate.Difference) {
	for _, d := range all {
		isRead := l.sources[d.SourceName()]
		misleadsLaterRuns := isRead && d.LacksRows
		if l.hasOtherWork && suggestsLog(d) && !misleadsLaterRuns {
			ofLogs = append(ofLogs, d)
		} else {
			damage = append(damage, d)
		}
	}
	return damage, ofLogs
}
