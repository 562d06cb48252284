package phases

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/runner/cycle"
)

const (
	namespace    = "release-gate"
	readyTimeout = 30 * time.Second
	minTools     = 30 // that the MCP server must offer
	// noModel is the only error that a curator may report: phases run without a language model.
	noModel = "no LLM client configured"
)

// functional is the result of FunctionalPhase: one node without peers.
type functional struct {
	Result
	Node          string          `json:"node"`
	Version       string          `json:"version"`
	Stats         json.RawMessage `json:"stats"`
	Curator       json.RawMessage `json:"curator"`
	MCPToolCount  int             `json:"mcp_tool_count"`
	RecallCount   int             `json:"recall_count"`
	ListCount     int             `json:"list_count"`
	SnapshotCount int             `json:"snapshot_count"`
	ManifestCount int             `json:"manifest_count"`
}

func (t Task) runFunctional(ctx context.Context) (any, error) {
	f := &functional{Result: newResult(FunctionalPhase), Node: t.Node}
	return f, t.withCluster(ctx, cycle.Settings{Nodes: 1, Quorum: 1}, func(system cluster.System, nodes lab.Cluster) {
		if err := start(ctx, nodes); err != nil {
			f.failOn(err)
		} else {
			node := nodes.Nodes()[0]
			command := system.Command(node.Config())
			f.check(ctx, system, node.Config(), program{path: command.Path, env: command.Env, dir: node.Config().Dir, beside: node})
		}
		f.finish(ctx)
	})
}

// check stores one memory over HTTP and one by the command line, and reads both in every way.
func (f *functional) check(ctx context.Context, system cluster.System, n cluster.NodeConfig, ai program) {
	version, err := ai.run(ctx, nil, "--version")
	f.failOn(err)
	f.Version = strings.TrimSpace(string(version))

	const memories = 2
	w := system.Write(ctx, n, cluster.Write{Namespace: namespace, Key: "first", Value: "a memory stored over HTTP"})
	f.failIf(w.Outcome != cluster.Acknowledged, "store over HTTP: status %d %s %v", w.Code, w.Body, w.Err)
	_, err = ai.run(ctx, nil, "store", "--namespace", namespace, "--title", "second", "--content", "a memory stored by a command")
	f.failOn(err)

	var recalled, listed struct {
		Memories []json.RawMessage `json:"memories"`
	}
	f.failOn(ai.query(ctx, &recalled, "recall", "memory stored", "--namespace", namespace))
	f.RecallCount = len(recalled.Memories)
	f.failIf(f.RecallCount != memories, "recall found %d of %d memories", f.RecallCount, memories)
	f.failOn(ai.query(ctx, &listed, "list", "--namespace", namespace))
	f.ListCount = len(listed.Memories)
	f.failIf(f.ListCount != memories, "list printed %d of %d memories", f.ListCount, memories)
	contents, err := system.ReadAll(ctx, n, namespace)
	f.failOn(err)
	f.failIf(err == nil && len(contents.Rows) != memories, "HTTP returned %d of %d memories", len(contents.Rows), memories)

	f.checkBackup(ctx, ai)
	f.checkCurator(ctx, ai)
	f.checkStats(ctx, ai, memories) // after the curator, whose dry run must change nothing
	f.MCPToolCount, err = countTools(ctx, ai)
	f.failOn(err)
	f.failIf(err == nil && f.MCPToolCount < minTools, "the MCP server offers %d tools, fewer than %d", f.MCPToolCount, minTools)
}

func (f *functional) checkStats(ctx context.Context, ai program, memories int) {
	f.failOn(ai.query(ctx, &f.Stats, "stats"))
	var stats struct {
		Total int `json:"total"`
	}
	err := json.Unmarshal(f.Stats, &stats)
	f.failIf(err != nil || stats.Total != memories, "stats counts %d of %d memories", stats.Total, memories)
}

func (f *functional) checkCurator(ctx context.Context, ai program) {
	f.failOn(ai.query(ctx, &f.Curator, "curator", "--once", "--dry-run"))
	var report struct {
		DryRun bool     `json:"dry_run"`
		Errors []string `json:"errors"`
	}
	err := json.Unmarshal(f.Curator, &report)
	f.failIf(err != nil || !report.DryRun, "the curator printed no report of a dry run")
	problems := slices.DeleteFunc(report.Errors, func(e string) bool { return e == noModel })
	f.failIf(len(problems) > 0, "the curator reports errors: %s", strings.Join(problems, "; "))
}

func (f *functional) checkBackup(ctx context.Context, ai program) {
	dir := filepath.Join(ai.dir, "backups")
	_, err := ai.run(ctx, nil, "backup", "--to", dir)
	f.failOn(err)
	if mirror, ok := ai.beside.(lab.Mirror); ok {
		f.failOn(mirror.FetchFiles(ctx))
	}
	manifests, _ := filepath.Glob(filepath.Join(dir, "*.manifest.json")) // the pattern is valid
	snapshots, _ := filepath.Glob(filepath.Join(dir, "*.db"))
	f.ManifestCount, f.SnapshotCount = len(manifests), len(snapshots)
	if f.ManifestCount != 1 || f.SnapshotCount != 1 {
		f.failIf(true, "the backup has %d snapshots and %d manifests, not one of each", f.SnapshotCount, f.ManifestCount)
		return
	}
	f.failOn(compareHash(snapshots[0], manifests[0]))
}

// compareHash returns an error unless the manifest has the hash of the snapshot.
func compareHash(snapshot, manifest string) error {
	var m struct {
		SHA256 string `json:"sha256"`
	}
	text, err := os.ReadFile(manifest)
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	if err != nil {
		return fmt.Errorf("read the manifest of the backup: %w", err)
	}
	content, err := os.ReadFile(snapshot)
	if err != nil {
		return fmt.Errorf("read the snapshot: %w", err)
	}
	if sum := sha256.Sum256(content); hex.EncodeToString(sum[:]) != m.SHA256 {
		return errors.New("the snapshot does not have the hash in its manifest")
	}
	return nil
}
