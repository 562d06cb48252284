package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

func recallCommand() *cli.Command {
	return &cli.Command{
		Name:      "recall",
		Usage:     "find memories that match a context, best first, and extend their lifetime",
		ArgsUsage: "CONTEXT",
		Flags: slices.Concat(filterFlags(), []cli.Flag{
			limitFlag(service.DefaultRecallLimit),
			&cli.StringFlag{
				Name: "tier", Aliases: []string{"T"},
				Usage: "feature `TIER`: keyword, semantic, smart or autonomous; all search by keyword",
			},
			asAgentFlag(),
			optionalCountFlag("budget-tokens", "stop before the results exceed `TOKENS`"),
			&cli.StringFlag{Name: "context-tokens", Usage: "`WORDS` for semantic search, separated by commas; ignored"},
		}),
		Action: onDatabase(func(c *cli.Context, db session) error {
			var budget *uint64
			if c.IsSet("budget-tokens") {
				budget = new(uint64(integer(c, "budget-tokens"))) //nolint:gosec // the flag accepts no negative numbers
			}
			return recall(c, db, searchQuery(c), budget)
		}),
	}
}

func searchCommand() *cli.Command {
	return &cli.Command{
		Name:      "search",
		Usage:     "find memories that contain all words of a query",
		ArgsUsage: "QUERY",
		Flags: slices.Concat(filterFlags(), []cli.Flag{
			tierFlag("only memories of a tier", ""), limitFlag(service.DefaultListLimit), agentFilterFlag(), asAgentFlag(),
		}),
		Action: onDatabase(func(c *cli.Context, db session) error {
			q := searchQuery(c)
			q.Tier, q.AgentID = tierFilter(c), agentFilter(c)
			return search(c, db, q)
		}),
	}
}

func listCommand() *cli.Command {
	return &cli.Command{
		Name:  "list",
		Usage: "list memories by priority",
		Flags: slices.Concat(filterFlags(), []cli.Flag{
			tierFlag("only memories of a tier", ""), limitFlag(service.DefaultListLimit), offsetFlag(), agentFilterFlag(),
		}),
		Action: onDatabase(func(c *cli.Context, db session) error {
			q := filterQuery(c)
			q.Tier, q.AgentID = tierFilter(c), agentFilter(c)
			return list(c, db, q)
		}),
	}
}

func agentFilterFlag() cli.Flag {
	return &cli.StringFlag{Name: "agent-id", Usage: "only memories that the agent `ID` stored"}
}

func asAgentFlag() cli.Flag {
	return &cli.StringFlag{Name: "as-agent", Usage: "only memories that an agent in `NAMESPACE` may see"}
}

func searchQuery(c *cli.Context) service.SearchQuery {
	return service.SearchQuery{Query: filterQuery(c), Text: c.Args().First(), AsAgent: optional(c, "as-agent")}
}

func recall(c *cli.Context, db session, q service.SearchQuery, budget *uint64) error {
	var found service.RecallResult
	err := prepareSearch(c, db, q)
	if err == nil && !isBlank(q.Text) {
		found, err = db.Recall(c.Context, q, budget)
	}
	if err != nil {
		return err
	}
	const mode = "keyword" // there are no embeddings
	if wantsJSON(c) {
		result := map[string]any{
			"memories": append([]service.ScoredMemory{}, found.Memories...), "count": len(found.Memories), "mode": mode, "tokens_used": found.Tokens,
		}
		if budget != nil {
			result["budget_tokens"] = *budget
		}
		return printJSON(c, result)
	}
	if len(found.Memories) == 0 {
		note(c, "no memories found for: %s", q.Text)
		return nil
	}
	var text strings.Builder
	colors := useColors(c.App.Writer)
	for _, m := range found.Memories {
		fmt.Fprintf(&text, "%s\n  %s\n\n", scoredLine(m, colors), termtext.Escape(firstRunes(m.Content, 200)))
	}
	return printColored(c, "%s%d memory(ies) recalled [%s]", &text, len(found.Memories), mode)
}

func search(c *cli.Context, db session, q service.SearchQuery) error {
	var found []memory.Memory
	err := prepareSearch(c, db, q)
	if err == nil && !isBlank(q.Text) {
		found, err = db.Search(c.Context, q)
	}
	if err != nil {
		return err
	}
	return printMemories(c, "results", found, "result(s)", "no results for: "+q.Text)
}

// prepareSearch validates AsAgent, even for a blank text that finds nothing, and removes expired memories.
func prepareSearch(c *cli.Context, db session, q service.SearchQuery) error {
	if q.AsAgent != nil {
		if err := memory.ValidateNamespace(*q.AsAgent); err != nil {
			return err
		}
	}
	_, err := db.RunGC(c.Context)
	return err
}

func list(c *cli.Context, db session, q service.Query) error {
	if _, err := db.RunGC(c.Context); err != nil {
		return err
	}
	found, err := db.List(c.Context, q)
	if err != nil {
		return err
	}
	return printMemories(c, "memories", found, "memory(ies)", "no memories stored")
}

// printMemories prints one line per memory and their number. The key is that of the JSON object.
func printMemories(c *cli.Context, key string, memories []memory.Memory, unit, none string) error {
	if wantsJSON(c) {
		return printJSON(c, map[string]any{key: append([]memory.Memory{}, memories...), "count": len(memories)})
	}
	if len(memories) == 0 {
		note(c, "%s", none)
		return nil
	}
	var text strings.Builder
	colors := useColors(c.App.Writer)
	for _, m := range memories {
		fmt.Fprintln(&text, memoryLine(m, colors))
	}
	return printColored(c, "%s\n%d %s", &text, len(memories), unit)
}

func getCommand() *cli.Command {
	return &cli.Command{
		Name: "get", Usage: "print a memory and its links", ArgsUsage: "ID",
		Action: onDatabase(func(c *cli.Context, db session) error {
			id := c.Args().First()
			m, err := db.Get(c.Context, id)
			if err != nil {
				return notFound(id, err)
			}
			return printMemory(c, db, m)
		}),
	}
}

func printMemory(c *cli.Context, db session, m memory.Memory) error {
	links, err := db.Links(c.Context, m.ID)
	if err != nil {
		return err
	}
	if wantsJSON(c) {
		return printJSON(c, map[string]any{"memory": m, "links": links})
	}
	if err := printIndentedJSON(c, m); err != nil || len(links) == 0 {
		return err
	}
	var text strings.Builder
	for _, l := range links {
		fmt.Fprintf(&text, "\n  %s --[%s]--> %s", l.SourceID, l.Relation, l.TargetID)
	}
	return printf(c, "\nlinks:%s", &text)
}
