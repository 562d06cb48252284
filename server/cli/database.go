package cli

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/input/userpath"
	"chaosctl/server"
	"chaosctl/server/internal/memory"
)

// Environment variables that determine the agent id.
const (
	agentVariable     = "AI_MEMORY_AGENT_ID"
	anonymizeVariable = "AI_MEMORY_ANONYMIZE"
)

// session is an open database and the agent that uses it.
type session struct {
	*server.Database
	agentID string
}

// onDatabase returns an action that opens the database, and closes it after run.
func onDatabase(run func(*cli.Context, session) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		return withDatabase(c, func(db session) error { return run(c, db) })
	}
}

func withDatabase(c *cli.Context, run func(session) error) error {
	file := loadConfig(c.App.ErrWriter)
	config := databaseConfig(c, file)
	config.UnlimitedPages = true
	return server.WithDatabase(c.Context, config, func(db *server.Database) error {
		return userError(run(session{db, agentID(c, file)}))
	})
}

// databaseConfig returns the storage part of a server's configuration.
func databaseConfig(c *cli.Context, file fileConfig) server.Config {
	return server.Config{
		DB:             databasePath(c, file),
		Lifetimes:      file.lifetimes(),
		DiscardExpired: file.ArchiveOnGC != nil && !*file.ArchiveOnGC,
		ArchiveMaxDays: file.ArchiveMaxDays,
	}
}

// databasePath returns --db unless it is the default and the configuration file names another path.
func databasePath(c *cli.Context, file fileConfig) string {
	path := cmp.Or(globalContext(c).String("db"), server.DefaultDB)
	if path == server.DefaultDB {
		path = cmp.Or(file.DB, path)
	}
	return expandHome(path)
}

// expandHome leaves a path unchanged if there is no home folder. The error of the attempt to open it then shows the ~.
func expandHome(path string) string {
	if expanded, err := userpath.Expand(path); err == nil {
		return expanded
	}
	return path
}

// agentID returns the agent on whose behalf a command runs.
func agentID(c *cli.Context, file fileConfig) string {
	if id := globalContext(c).String("agent-id"); id != "" {
		return id
	}
	return memory.NewIdentity(anonymize(file)).AgentID()
}

// anonymize reports whether agent ids must not contain the host name.
func anonymize(file fileConfig) bool {
	if text, ok := os.LookupEnv(anonymizeVariable); ok {
		return isTrue(text)
	}
	return file.Identity.AnonymizeDefault
}

// isTrue parses the value of an environment variable that checkVariables has accepted.
func isTrue(text string) bool { return isOneOf(text, "1", "true", "yes", "on") }

func isOneOf(text string, words ...string) bool {
	return slices.Contains(words, strings.ToLower(strings.TrimSpace(text)))
}

// checkVariables refuses a switch that is neither on nor off.
func checkVariables() error {
	for _, name := range []string{anonymizeVariable, hooksVariable} {
		if text := os.Getenv(name); !isTrue(text) && !isOneOf(text, "", "0", "false", "no", "off") {
			return usagef("invalid value '%s' for %s: use true or false", text, name)
		}
	}
	return nil
}

// globalContext returns the context of the global flags: a command may have a flag of the same name. The last
// context of a lineage belongs to the library.
func globalContext(c *cli.Context) *cli.Context {
	lineage := c.Lineage()
	return lineage[max(0, len(lineage)-2)]
}

// isBlank reports whether a text has only white space.
func isBlank(text string) bool { return strings.TrimSpace(text) == "" }
