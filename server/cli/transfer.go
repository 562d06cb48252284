package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/server"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/transfer"
)

func exportCommand() *cli.Command {
	return &cli.Command{
		Name: "export", Usage: "print all memories and links as JSON",
		Action: onDatabase(func(c *cli.Context, db session) error {
			return transfer.WriteExport(c.Context, db.Service, c.App.Writer)
		}),
	}
}

func trustFlag() cli.Flag {
	return boolFlag("trust-source", "keep the agent ids of the memories; by default they are replaced by yours")
}

func importCommand() *cli.Command {
	return &cli.Command{
		Name: "import", Usage: "read an export from standard input", Flags: []cli.Flag{trustFlag()}, Action: onDatabase(importMemories),
	}
}

func importMemories(c *cli.Context, db session) error {
	trusted := c.Bool("trust-source")
	imported, err := transfer.Import(c.Context, db.Service, c.App.Reader, transfer.ImportOptions{AgentID: db.agentID, TrustSource: trusted})
	if err != nil {
		return err
	}
	if !wantsJSON(c) {
		if trusted {
			note(c, "warning: --trust-source: agent_id from imported JSON was preserved as-is")
		}
		for _, e := range imported.Errors() {
			note(c, "  %s", e)
		}
	}
	err = printResult(c, map[string]any{
		"imported": imported.Imported, "restamped": imported.Restamped, "trusted_source": trusted, "errors": imported.Errors(),
	}, "imported: %d (restamped agent_id on %d)", imported.Imported, imported.Restamped)
	return cmp.Or(err, finishTransfer(c, imported.Report))
}

// finishTransfer lists the overwritten memories. It fails if memories or links were dropped, so that no script deletes their source.
func finishTransfer(c *cli.Context, r transfer.Report) error {
	for _, m := range r.Archived {
		note(c, "  replaced %q in %s: the archive has the former version as %s", m.Title, m.Namespace, m.ID)
	}
	if dropped := r.Dropped(); dropped > 0 {
		return fmt.Errorf("%d of the memories and links could not be stored; all others are stored", dropped)
	}
	return nil
}

func syncCommand() *cli.Command {
	return &cli.Command{
		Name:      "sync",
		Usage:     "sync the database with another file",
		ArgsUsage: "REMOTE_DB",
		Flags: []cli.Flag{
			&cli.StringFlag{
				Name: "direction", Aliases: []string{"d"}, Value: string(transfer.SyncMerge),
				Usage: "`DIRECTION`: pull and push overwrite this or the other database; merge keeps the newer memories in both; all archive what they overwrite",
			},
			trustFlag(),
			dryRunFlag(),
		},
		Action: syncFile,
	}
}

func syncFile(c *cli.Context) error {
	path := c.Args().First()
	options := transfer.SyncOptions{Direction: transfer.SyncDirection(c.String("direction")), TrustSource: c.Bool("trust-source")}
	if err := options.Direction.Validate(); err != nil {
		return err
	}
	local := databasePath(c, loadConfig(io.Discard)) // withDatabase reports on the file
	if err := server.CheckSyncSource(local, path, options.Direction); err != nil {
		return err
	}
	return withDatabase(c, func(db session) error {
		if c.Bool("dry-run") {
			preview, err := db.PreviewSyncFile(c.Context, path, options.Direction)
			if err != nil {
				return err
			}
			return printSyncPreview(c, options.Direction, preview)
		}
		options.AgentID = db.agentID
		result, err := db.SyncFile(c.Context, path, options)
		if err != nil {
			return err
		}
		for _, refused := range result.Refused {
			note(c, "  not taken: %s", refused)
		}
		return cmp.Or(printSyncResult(c, options.Direction, result), finishTransfer(c, result.Report))
	})
}

func printSyncPreview(c *cli.Context, d transfer.SyncDirection, p transfer.SyncPreview) error {
	changes := func(s transfer.SyncChanges) string {
		return fmt.Sprintf("%d new, %d update, %d noop, %d links", s.New, s.Update, s.Noop, s.Links)
	}
	return printResult(c, map[string]any{"dry_run": true, "direction": d, "pull": p.Pull, "push": p.Push},
		"DRY RUN — no changes written. Direction: %s\n  pull: %s\n  push: %s", d, changes(p.Pull), changes(p.Push))
}

func printSyncResult(c *cli.Context, d transfer.SyncDirection, r transfer.SyncResult) error {
	switch d {
	case transfer.SyncPull:
		return printResult(c, map[string]any{"direction": d, "imported": r.Pulled}, "pulled %d memories from remote", r.Pulled)
	case transfer.SyncPush:
		return printResult(c, map[string]any{"direction": d, "exported": r.Pushed}, "pushed %d memories to remote", r.Pushed)
	default:
		return printResult(c, map[string]any{"direction": d, "pulled": r.Pulled, "pushed": r.Pushed},
			"merged: pulled %d, pushed %d", r.Pulled, r.Pushed)
	}
}

func mineCommand() *cli.Command {
	return &cli.Command{
		Name:      "mine",
		Usage:     "import the conversations in an export of Claude, ChatGPT or Slack",
		ArgsUsage: "PATH",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "format", Aliases: []string{"f"}, Usage: "`FORMAT` of the export: claude, chatgpt or slack"},
			namespaceFlag("`NAMESPACE` of the memories; by default FORMAT-export"),
			tierFlag("lifetime", string(memory.TierMid)),
			countFlag("min-messages", "skip conversations of less than `N` messages", 3),
			dryRunFlag(),
		},
		Action: mine,
	}
}

func mine(c *cli.Context) error {
	if err := requireFlags(c, "format"); err != nil {
		return err
	}
	options := transfer.ConversationOptions{
		Format: c.String("format"), Path: c.Args().First(), Namespace: c.String("namespace"), Tier: memory.Tier(c.String("tier")),
		MinMessages: count(c, "min-messages"),
	}
	if err := validateTier(options.Tier); err != nil {
		return err
	}
	return withDatabase(c, func(db session) error {
		if c.Bool("dry-run") {
			preview, err := transfer.PreviewConversations(c.Context, db.Service, options)
			if err != nil {
				return splitCause(err)
			}
			return printConversations(c, options, preview)
		}
		if _, err := db.RunGC(c.Context); err != nil {
			return err
		}
		options.AgentID, options.Lifetimes = db.agentID, db.Lifetimes
		r, err := transfer.ImportConversations(c.Context, db.Service, options)
		if err != nil {
			return splitCause(err)
		}
		for _, e := range r.Errors() {
			note(c, "  %s", e)
		}
		err = printResult(c, map[string]any{
			"imported": r.Imported, "skipped": r.Skipped, "errors": r.Failed, "total_conversations": r.Found,
			"namespace": r.Namespace, "tier": options.Tier,
		}, "Imported %d memories from %d conversations (skipped: %d, errors: %d)\nNamespace: %s, Tier: %s",
			r.Imported, r.Found, r.Skipped, r.Failed, r.Namespace, options.Tier)
		return cmp.Or(err, finishTransfer(c, r.Report))
	})
}

func printConversations(c *cli.Context, o transfer.ConversationOptions, preview transfer.ConversationResult) error {
	memories := []map[string]any{}
	var text strings.Builder
	for _, m := range preview.Selected {
		memories = append(memories, map[string]any{
			"title": m.Title, "content_length": len(m.Content), "messages": m.Messages, "source": m.Source,
		})
		fmt.Fprintf(&text, "\n  %s (%d msgs, %d bytes)", m.Title, m.Messages, len(m.Content))
	}
	if wantsJSON(c) {
		return printIndentedJSON(c, map[string]any{
			"dry_run": true, "total_conversations": preview.Found, "filtered": len(memories), "would_import": len(memories),
			"namespace": preview.Namespace, "tier": o.Tier, "memories": memories,
		})
	}
	return printf(c, "Dry run — no memories will be stored\nTotal conversations found: %d\nAfter filter (>=%d messages): %d\nNamespace: %s\nTier: %s%s",
		preview.Found, o.MinMessages, len(memories), preview.Namespace, o.Tier, &text)
}
