package phases

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"chaosctl/cluster/systems/postgres"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
)

// migratedMemories is the number of memories that migrate.
const migratedMemories = 1000

// migration is the result of MigrationPhase: from SQLite to PostgreSQL, again, and back.
type migration struct {
	Result
	Forward    json.RawMessage `json:"report_forward"` // as ai-memory migrate printed it
	Idempotent json.RawMessage `json:"report_idempotent"`
	Reverse    json.RawMessage `json:"report_reverse"`
	SrcCount   int             `json:"src_count"`
	DstCount   int             `json:"dst_count"`
}

// HasPostgres reports whether this host can run MigrationPhase without a server of the user.
func HasPostgres() bool {
	_, initErr := postgres.Find("initdb")
	_, serverErr := postgres.Find("postgres")
	return initErr == nil && serverErr == nil
}

// runMigration uses a PostgreSQL server of its own.
func (t Task) runMigration(ctx context.Context) (any, error) {
	dir := filepath.Join(workDir, "postgres")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if err := os.Chmod(workDir, 0o755); err != nil { //nolint:gosec // despite the umask, the server's user must reach its folder
		return nil, err
	}
	m := &migration{Result: newResult(MigrationPhase)}
	server, err := startPostgres(ctx, dir)
	if err != nil {
		m.add(metrics.Error, err.Error())
	} else {
		defer server.Stop()
		m.run(ctx, migrator{program{path: t.Binary, env: commandEnv(workDir), dir: workDir}, server.URL("postgres"), namespace})
	}
	m.finish(ctx)
	return m, nil
}

func startPostgres(ctx context.Context, dir string) (*postgres.Server, error) {
	if err := postgres.Create(ctx, dir); err != nil {
		return nil, err
	}
	return postgres.Start(ctx, dir)
}

// Migrate runs MigrationPhase with a PostgreSQL database of the user, outside of a sandbox, and returns its result as JSON. It
// leaves the memories in a new namespace of the database, whose name begins with that of the campaign. The folder is for temporary
// files and must not exist. Closing stop interrupts the phase.
func Migrate(ctx context.Context, binary, dir, campaign string, db Database, stop <-chan struct{}) (_ json.RawMessage, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wait.AfterFunc(ctx, stop, cancel)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	m := &migration{Result: newResult(MigrationPhase)}
	databaseErr := db.Check(ctx)
	if databaseErr == nil {
		m.run(ctx, migrator{program{path: binary, env: append(commandEnv(dir), db.env...), dir: dir}, db.url, newNamespace(campaign)})
	}
	if !m.Pass {
		databaseErr = db.Check(ctx) // the server under test is not to blame if the database has gone
	}
	if databaseErr != nil {
		m = &migration{Result: newResult(MigrationPhase)}
		m.add(metrics.Error, databaseErr.Error())
	}
	m.finish(ctx)
	return json.Marshal(m)
}

// newNamespace returns a namespace that no earlier campaign has used, because its memories may differ.
func newNamespace(campaign string) string {
	const randomLetters = 8
	return campaign + "-" + strings.ToLower(rand.Text()[:randomLetters])
}

// commandEnv returns an environment without the user's settings.
func commandEnv(home string) []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home, "AI_MEMORY_NO_CONFIG=1", "NO_COLOR=1"}
}

// migrator migrates the memories of one namespace between databases.
type migrator struct {
	ai        program
	postgres  string // URL without a password
	namespace string
}

func (m *migration) run(ctx context.Context, mi migrator) {
	source, roundTrip := filepath.Join(mi.ai.dir, "source.db"), filepath.Join(mi.ai.dir, "roundtrip.db")
	memories, err := json.Marshal(newExport(mi.namespace))
	if err == nil {
		_, err = mi.ai.run(ctx, bytes.NewReader(memories), "--db", source, "import")
	}
	if err != nil {
		m.failOn(err)
		return
	}
	m.Forward = m.migrate(ctx, mi, "sqlite://"+source, mi.postgres)
	m.Idempotent = m.migrate(ctx, mi, "sqlite://"+source, mi.postgres)
	m.Reverse = m.migrate(ctx, mi, mi.postgres, "sqlite://"+roundTrip)
	before, err := mi.export(ctx, source)
	m.failOn(err)
	after, err := mi.export(ctx, roundTrip)
	m.failOn(err)
	m.SrcCount, m.DstCount = len(before), len(after)
	m.failIf(m.SrcCount != migratedMemories, "the source has %d of %d memories", m.SrcCount, migratedMemories)
	m.failIf(m.DstCount != m.SrcCount, "%d of %d memories came back", m.DstCount, m.SrcCount)
	changed := 0
	for id, memory := range before {
		if other, ok := after[id]; ok && !reflect.DeepEqual(memory, other) {
			changed++
		}
	}
	m.failIf(changed > 0, "%d memories came back changed", changed)
}

// migrate runs a migration and returns its report, or null without one.
func (m *migration) migrate(ctx context.Context, mi migrator, from, to string) json.RawMessage {
	output, err := mi.ai.run(ctx, nil, "--json", "migrate", "--from", from, "--to", to, "--namespace", mi.namespace, "--verify")
	m.failOn(err)
	var report struct {
		Read        int      `json:"memories_read"`
		Written     int      `json:"memories_written"`
		Errors      []string `json:"errors"`
		Differences int      `json:"differences"`
	}
	if json.Unmarshal(output, &report) != nil {
		m.failIf(err == nil, "ai-memory migrate printed no report")
		return nil
	}
	m.failIf(err == nil && len(report.Errors) > 0, "ai-memory migrate reports %d errors", len(report.Errors))
	m.failIf(report.Read != migratedMemories || report.Written != migratedMemories, "ai-memory migrate read %d and wrote %d of %d memories",
		report.Read, report.Written, migratedMemories)
	m.failIf(report.Differences > 0, "after ai-memory migrate, %d rows differ", report.Differences)
	return output
}

// export returns the memories of a SQLite file by id.
func (mi migrator) export(ctx context.Context, path string) (map[string]any, error) {
	text, err := mi.ai.run(ctx, nil, "--db", path, "export")
	if err != nil {
		return nil, err
	}
	var exported struct {
		Memories []map[string]any `json:"memories"`
	}
	if err := json.Unmarshal(text, &exported); err != nil {
		return nil, fmt.Errorf("read an export: %w", err)
	}
	byID := map[string]any{}
	for _, memory := range exported.Memories {
		id, _ := memory["id"].(string)
		byID[id] = memory
	}
	return byID, nil
}

// exportedMemory is a memory in the format of ai-memory export.
type exportedMemory struct {
	ID          string         `json:"id"`
	Tier        string         `json:"tier"`
	Namespace   string         `json:"namespace"`
	Title       string         `json:"title"`
	Content     string         `json:"content"`
	Tags        []string       `json:"tags"`
	Priority    int            `json:"priority"`
	Confidence  float64        `json:"confidence"`
	Source      string         `json:"source"`
	AccessCount int            `json:"access_count"`
	CreatedAt   string         `json:"created_at"`
	UpdatedAt   string         `json:"updated_at"`
	Metadata    map[string]any `json:"metadata"`
}

// newExport returns memories that differ in every field, with characters that databases treat differently. Other namespaces of a
// database have other ids.
func newExport(namespace string) map[string]any {
	ids := uuid.NewSHA1(uuid.Nil, []byte(namespace))
	memories := make([]exportedMemory, migratedMemories)
	for i := range memories {
		memories[i] = exportedMemory{
			ID:   uuid.NewSHA1(ids, []byte(strconv.Itoa(i))).String(),
			Tier: "long", Namespace: namespace,
			Title:    fmt.Sprintf("memory %d", i),
			Content:  fmt.Sprintf("line %d\n\"quoted\" 'text' \\ with ümlauts, 漢字 and 🧠", i),
			Tags:     []string{fmt.Sprintf("group-%d", i%10), "release gate"},
			Priority: 1 + i%10, Confidence: float64(i%100) / 100, Source: "import", AccessCount: i % 7,
			CreatedAt: fmt.Sprintf("2026-01-%02dT10:%02d:00.%06d+00:00", 1+i%28, i%60, i),
			UpdatedAt: fmt.Sprintf("2026-02-%02dT11:%02d:00.%06d+00:00", 1+i%28, i%60, i),
			Metadata:  map[string]any{"number": i, "nested": map[string]any{"even": i%2 == 0}},
		}
	}
	return map[string]any{"memories": memories, "links": []any{}}
}
