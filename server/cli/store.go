package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/input/textfile"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

func storeCommand() *cli.Command {
	return &cli.Command{
		Name:  "store",
		Usage: "store a memory, or update the one with the same title and namespace",
		Flags: []cli.Flag{
			titleFlag("`TITLE` of the memory"),
			contentFlag("`CONTENT` of the memory; - reads standard input"),
			tierFlag("lifetime", string(memory.TierMid)),
			namespaceFlag("`NAMESPACE` of the memory; by default the name of the git repository or the directory"),
			&cli.StringFlag{Name: "tags", Usage: "`TAGS`, separated by commas"},
			priorityFlag("`PRIORITY`, 1 to 10", 5),
			confidenceFlag("`CONFIDENCE`, 0 to 1", &decimalValue{n: 1, set: true}),
			&cli.StringFlag{Name: "source", Aliases: []string{"S"}, Usage: "`SOURCE` of the memory: " + strings.Join(memory.Sources(), ", "), Value: memory.SourceCLI},
			&cli.StringFlag{Name: "expires-at", Usage: "expire at `TIME` (RFC 3339)"},
			optionalIntegerFlag("ttl-secs", "expire after `SECONDS`"),
			&cli.StringFlag{Name: "scope", Usage: "visibility: `SCOPE` is " + strings.Join(memory.Scopes(), ", ")},
		},
		Action: store,
	}
}

func store(c *cli.Context) error {
	if err := requireFlags(c, "title", "content"); err != nil {
		return err
	}
	draft, err := readDraft(c)
	if err != nil {
		return err
	}
	return withDatabase(c, func(db session) error {
		if err := validateTier(draft.Tier); err != nil {
			return err
		}
		if _, err := db.RunGC(c.Context); err != nil {
			return err
		}
		draft.Caller = db.agentID
		created, err := db.Create(c.Context, draft)
		if err != nil {
			return err
		}
		if created.Pending != nil {
			return printPending(c, *created.Pending)
		}
		m, contradictions := created.Requested, created.Contradictions
		if n := len(contradictions); n > 0 && !wantsJSON(c) {
			note(c, "warning: %d similar memories found in same namespace (potential contradictions)", n)
		}
		return printResult(c, struct {
			memory.Memory
			Contradictions []string `json:"potential_contradictions,omitempty"`
		}{m, contradictions}, "stored: %s [%s] (ns=%s)", m.ID, m.Tier, m.Namespace)
	})
}

func validateTier(tier memory.Tier) error {
	if !slices.Contains(memory.Tiers(), tier) {
		return plainf("Error: invalid tier: %s (use short, mid, long)", tier)
	}
	return nil
}

func readDraft(c *cli.Context) (d service.Draft, err error) {
	d = service.Draft{
		Title: c.String("title"), Content: c.String("content"), Tier: memory.Tier(c.String("tier")), Namespace: namespaceOrDefault(c),
		Tags: splitList(c.String("tags")), Source: c.String("source"), ExpiresAt: optional(c, "expires-at"), Scope: optional(c, "scope"),
		Priority: priority(c), Confidence: *optionalDecimal(c, "confidence"), TTLSecs: optionalInteger(c, "ttl-secs"),
		Metadata: json.RawMessage("{}"),
	}
	if d.Content == "-" {
		d.Content, err = readContent(c.App.Reader)
	}
	return d, err
}

// readContent reads up to 1 MiB. That is more than a memory may have, so a longer text is rejected later.
func readContent(r io.Reader) (string, error) {
	const limit = 1 << 20
	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(r), limit))
	if err != nil {
		return "", fmt.Errorf("standard input: %w", err)
	}
	return string(text), nil
}

// printPending reports that an action waits for approval.
func printPending(c *cli.Context, p service.PendingApproval) error {
	target := "ns=" + p.Namespace
	if p.MemoryID != "" {
		target = "id=" + p.MemoryID
	}
	return printResult(c, p.Response(), "%s queued for approval: pending_id=%s %s", p.Action, p.PendingID, target)
}

// namespaceOrDefault returns --namespace, or else the name of the git repository, or else that of the working directory.
func namespaceOrDefault(c *cli.Context) string {
	if c.IsSet("namespace") {
		return c.String("namespace")
	}
	if name := gitRepository(c.Context); name != "" {
		return name
	}
	dir, err := os.Getwd()
	if name := filepath.Base(dir); err == nil && name != "/" && name != "." {
		return name
	}
	return "global"
}

// gitRepository returns the name in the URL of the remote "origin", or "".
func gitRepository(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	git := exec.CommandContext(ctx, "git", "remote", "get-url", "origin")
	git.WaitDelay = time.Second // a child of git may keep the pipe open
	out, err := git.Output()
	if err != nil {
		return ""
	}
	url := strings.TrimSpace(string(out))
	return strings.TrimSuffix(url[strings.LastIndex(url, "/")+1:], ".git")
}
