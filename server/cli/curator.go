package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/server"
	"chaosctl/server/internal/curator"
)

func curatorCommand() *cli.Command {
	return &cli.Command{
		Name:  "curator",
		Usage: "tag memories, find contradictions, merge duplicates, and forget superseded memories",
		Flags: slices.Concat([]cli.Flag{
			boolFlag("once", "run one cycle and print its report"),
			boolFlag("daemon", "run cycles until the process is stopped, and print a line for each on stderr"),
			countFlag("interval-secs", "with --daemon: wait `SECONDS` between cycles, from 60 to 86400", 3600),
			countFlag("max-ops", "change at most `N` memories per cycle", 100),
			dryRunFlag(),
			&cli.StringSliceFlag{Name: "include-namespace", Usage: "only memories in `NAMESPACE`; repeatable"},
			&cli.StringSliceFlag{Name: "exclude-namespace", Usage: "no memories in `NAMESPACE`; repeatable"},
			&cli.StringFlag{
				Name: "passes",
				Usage: "run only `PASSES`, separated by commas: " + passNames() + ", or all. " +
					"By default all run if there is a language model, and otherwise none",
			},
			&cli.StringFlag{Name: "rollback", Usage: "undo the change with the `ID` of an entry in the rollback log"},
			optionalCountFlag("rollback-last", "undo the newest `N` changes"),
		}, modelFlags()),
		Action: runCurator,
	}
}

func runCurator(c *cli.Context) error {
	once, daemon := c.Bool("once"), c.Bool("daemon")
	rollback, rollbackLast := c.IsSet("rollback"), c.IsSet("rollback-last")
	switch {
	case once && daemon:
		return usagef("the argument '--once' cannot be used with '--daemon'")
	case rollback && rollbackLast:
		return usagef("the argument '--rollback' cannot be used with '--rollback-last'")
	case !once && !daemon && !rollback && !rollbackLast:
		return errors.New("curator requires --once, --daemon, --rollback <id>, or --rollback-last N")
	}
	passes, err := parsePasses(c)
	if err != nil {
		return err
	}
	file := loadConfig(c.App.ErrWriter)
	config := databaseConfig(c, file)
	config.Logger = newLogger(c.App.ErrWriter)
	options := curator.Options{
		MaxOps: count(c, "max-ops"), DryRun: c.Bool("dry-run"), Include: c.StringSlice("include-namespace"),
		Exclude: c.StringSlice("exclude-namespace"), Passes: passes,
	}
	err = server.WithDatabase(c.Context, config, func(db *server.Database) error {
		switch {
		case rollback:
			return rollBack(c, db)
		case rollbackLast:
			return rollBackLast(c, db)
		}
		model := modelConfig(c, file, featureTier(c, file.Tier))
		if daemon {
			return runCuratorDaemon(c, db, options, model)
		}
		return runCuratorOnce(c, db, options, model)
	})
	if daemon {
		return ignoreStop(c.Context, err)
	}
	return err
}

func passNames() string {
	var names []string
	for _, pass := range curator.Passes() {
		names = append(names, string(pass))
	}
	return strings.Join(names, ", ")
}

// parsePasses returns the passes in --passes, or nil if the flag is absent.
func parsePasses(c *cli.Context) ([]curator.Pass, error) {
	if !c.IsSet("passes") {
		return nil, nil
	}
	names := splitList(c.String("passes"))
	if slices.Equal(names, []string{"all"}) {
		return curator.Passes(), nil
	}
	var passes []curator.Pass
	for _, name := range names {
		pass := curator.Pass(name)
		if !slices.Contains(curator.Passes(), pass) {
			return nil, usagef("invalid value '%s' for '--passes <PASSES>': use %s, or all", name, passNames())
		}
		passes = append(passes, pass)
	}
	if len(passes) == 0 {
		return nil, usagef("invalid value '%s' for '--passes <PASSES>': name at least one", c.String("passes"))
	}
	return passes, nil
}

func runCuratorOnce(c *cli.Context, db *server.Database, options curator.Options, model server.ModelConfig) error {
	report, err := db.RunCurator(c.Context, options, model)
	if errors.Is(err, context.Canceled) {
		err = errors.New("the cycle was interrupted; the report lists its changes")
	} else if err != nil {
		return err
	}
	if wantsJSON(c) {
		return errors.Join(printIndentedJSON(c, report), err)
	}
	return errors.Join(printReport(termtext.NewWriter(c.App.Writer), report), err)
}

func printReport(w io.Writer, r curator.Report) error {
	type field struct {
		name  string
		value any
	}
	fields := []field{
		{"started_at", r.StartedAt},
		{"completed_at", r.CompletedAt},
		{"duration_ms", r.CycleDurationMS},
		{"memories_scanned", r.MemoriesScanned},
		{"memories_eligible", r.MemoriesEligible},
		{"operations", r.OperationsAttempted},
		{"auto_tagged", r.AutoTagged},
		{"contradictions", r.ContradictionsFound},
		{"skipped (cap)", r.OperationsSkipped},
		{"errors", len(r.Errors)},
		{"dry_run", r.DryRun},
	}
	// ai-memory 0.6.0 does not print these.
	if a := r.Autonomy; a.ClustersFormed+a.MemoriesForgotten+a.PriorityAdjustments > 0 {
		fields = append(fields, field{"consolidated", a.MemoriesConsolidated}, field{"forgotten", a.MemoriesForgotten},
			field{"priorities", a.PriorityAdjustments}, field{"rollback entries", a.RollbackEntriesWritten})
	}
	var text strings.Builder
	text.WriteString("curator cycle report\n")
	for _, f := range fields {
		fmt.Fprintf(&text, "  %-18s %v\n", f.name+":", f.value)
	}
	for _, e := range r.Errors {
		fmt.Fprintf(&text, "    - %s\n", e)
	}
	_, err := io.WriteString(w, text.String())
	return err
}

func runCuratorDaemon(c *cli.Context, db *server.Database, options curator.Options, model server.ModelConfig) error {
	interval := time.Duration(count(c, "interval-secs")) * time.Second
	db.RunCuratorEvery(c.Context, interval, options, model, func(r curator.Report, err error) {
		if err != nil {
			note(c, "curator: the cycle of %s failed: %v", r.StartedAt, err)
			return
		}
		firstError := ""
		if len(r.Errors) > 0 {
			firstError = ": " + strings.ReplaceAll(r.Errors[0], "\n", " ")
		}
		a := r.Autonomy
		note(c, "curator: cycle of %s took %d ms: scanned %d, eligible %d, tagged %d, contradictions %d, consolidated %d, forgotten %d, "+
			"priorities %d, rollback entries %d, errors %d%s",
			r.StartedAt, r.CycleDurationMS, r.MemoriesScanned, r.MemoriesEligible, r.AutoTagged, r.ContradictionsFound,
			a.MemoriesConsolidated, a.MemoriesForgotten, a.PriorityAdjustments, a.RollbackEntriesWritten, len(r.Errors), firstError)
	})
	note(c, "curator: stopped")
	return nil
}

func rollBack(c *cli.Context, db *server.Database) error {
	id := c.String("rollback")
	result, err := db.RollBack(c.Context, id)
	if err != nil {
		return err
	}
	outcome := "no-op"
	if result.Applied {
		outcome = "applied"
	}
	return printf(c, "rollback %s: %s", id, outcome)
}

func rollBackLast(c *cli.Context, db *server.Database) error {
	n, err := db.RollBackLast(c.Context, count(c, "rollback-last"))
	if err != nil {
		return fmt.Errorf("%w (%d rollback entries were reversed before)", err, n)
	}
	return printf(c, "reversed %d rollback entries", n)
}
