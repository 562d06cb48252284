package cli_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/freeport"
)

// storeDuplicates stores two memories with the same content.
func (d *testDir) storeDuplicates(t *testing.T) {
	t.Helper()
	for _, title := range []string{"one", "two"} {
		d.runJSON(t, "store", "-T", title, "-n", "n", "-c", "the same words stand in both of these memories, so that the curator merges them")
	}
}

// TestCuratorOnce runs a cycle, checks its report, and rolls it back.
func TestCuratorOnce(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.storeDuplicates(t)
	got := d.run(t, "curator", "--once", "--passes", "dedupe,priority")
	want := regexp.MustCompile(`^curator cycle report
  started_at:        20\S+
  completed_at:      20\S+
  duration_ms:       \d+
  memories_scanned:  2
  memories_eligible: 2
  operations:        0
  auto_tagged:       0
  contradictions:    0
  skipped \(cap\):     0
  errors:            0
  dry_run:           false
  consolidated:      2
  forgotten:         0
  priorities:        0
  rollback entries:  1
$`)
	if got.exit != 0 || !want.MatchString(got.out) || got.err != "" {
		t.Errorf("exit %d\n%s%s", got.exit, got.out, got.err)
	}
	if rows := d.runJSON(t, "list", "-n", "n"); rows["count"] != 1.0 {
		t.Errorf("rows %v", rows)
	}
	log := d.runJSON(t, "list", "-n", "_curator/rollback")["memories"].([]any)
	if len(log) != 1 {
		t.Fatalf("rollback log %v", log)
	}
	id := log[0].(map[string]any)["id"].(string)
	for _, test := range []struct{ want, args string }{
		{"rollback " + id + ": applied\n", "--json curator --rollback " + id},
		{"rollback " + id + ": no-op\n", "curator --rollback " + id},
		{"reversed 0 rollback entries\n", "curator --rollback-last 3 --json"},
	} {
		if got := d.run(t, strings.Fields(test.args)...); got.exit != 0 || got.out != test.want {
			t.Errorf("%s: exit %d, %q %q", test.args, got.exit, got.out, got.err)
		}
	}
	if rows := d.runJSON(t, "list", "-n", "n"); rows["count"] != 2.0 {
		t.Errorf("rows %v", rows)
	}
	d.storeDuplicates(t)
	if got := d.run(t, "curator", "--once", "--passes", "all", "--exclude-namespace", "x,y", "--exclude-namespace", "n"); got.exit != 0 {
		t.Errorf("exit %d %s", got.exit, got.err)
	}
	if got := d.runJSON(t, "curator", "--once", "--passes", "all", "--include-namespace", "x,n"); got["memories_eligible"] != 0.0 {
		t.Errorf("a comma split the namespace: %v", got)
	}
	if got := d.run(t, "curator", "--once", "--dry-run", "--passes", "all", "--json"); !strings.Contains(got.out, "\n  \"dry_run\": true") {
		t.Errorf("not indented: %s", got.out)
	}
}

func TestCuratorUsage(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.expectError(t, 1, "Error: curator requires --once, --daemon, --rollback <id>, or --rollback-last N", "curator")
	d.expectError(t, 1, "Error: rollback entry unknown not found", "curator", "--rollback", "unknown")
	d.expectError(t, 1, "Error: rollback entry "+d.store(t, "x")+" not found", "curator", "--rollback", d.store(t, "x"))
	d.expectError(t, 2, "error: the argument '--once' cannot be used with '--daemon'", "curator", "--once", "--daemon")
	d.expectError(t, 2, "error: the argument '--rollback' cannot be used with '--rollback-last'", "curator", "--rollback", "x", "--rollback-last", "1")
	d.expectError(t, 2, "error: invalid value 'x' for '--max-ops': use a whole number, 0 or more", "curator", "--once", "--max-ops", "x")
	d.expectError(t, 2, "error: invalid value 'all' for '--passes <PASSES>': use dedupe, clusters, forget, priority, or all",
		"curator", "--once", "--passes", "all,x")
	d.expectError(t, 2, "error: invalid value ',' for '--passes <PASSES>': name at least one", "curator", "--once", "--passes", ",")
	d.expectError(t, 2, "error: unexpected argument 'x' found", "curator", "--once", "x")
}

// TestCuratorModel checks that the curator uses the language model of the flags or of the configuration file, and
// sends the key in the environment.
func TestCuratorModel(t *testing.T) {
	t.Parallel()
	requests := make(chan string, 100)
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.URL.Path + " " + r.Header.Get("Authorization")
		fmt.Fprint(w, `{"choices":[{"message":{"content":"no, nothing"}}],"message":{"content":"no, nothing"}}`)
	}))
	t.Cleanup(model.Close)
	received := func() (all string) {
		for len(requests) > 0 {
			all += <-requests + "\n"
		}
		return all
	}
	d := newTestDir(t)
	d.env = []string{"AI_MEMORY_LLM_API_KEY=secret"}
	d.storeDuplicates(t)
	got := d.runJSON(t, "curator", "--once", "--dry-run", "--llm-url", model.URL, "--llm-model", "m")
	if got["auto_tagged"] != 2.0 || len(got["errors"].([]any)) != 0 {
		t.Errorf("report %v", got)
	}
	if all := received(); !strings.Contains(all, "/v1/chat/completions Bearer secret\n") {
		t.Errorf("requests to the model:\n%s", all)
	}
	folder := filepath.Join(d.path, ".config", "ai-memory")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf("tier = \"smart\"\nollama_url = %q\n", model.URL)
	if err := os.WriteFile(filepath.Join(folder, "config.toml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := command(t, d.path, "curator", "--once", "--dry-run", "--json")
	cmd.Env = programEnv(d.path)
	if out, err := cmd.Output(); err != nil || !strings.Contains(string(out), `"auto_tagged": 2`) {
		t.Errorf("model of the configuration file: %v\n%s", err, out)
	}
	if all := received(); !strings.Contains(all, "/api/chat \n") {
		t.Errorf("requests to the model:\n%s", all)
	}
	down := d.run(t, "--json", "curator", "--once", "--llm-url", "http://127.0.0.1:1")
	if down.exit != 0 || !strings.Contains(down.out, `"no LLM client configured"`) || !strings.Contains(down.err, "cannot reach the language model") || strings.Contains(down.err, "secret") {
		t.Errorf("unreachable model: exit %d\n%s%s", down.exit, down.out, down.err)
	}
}

// TestCuratorDaemon checks that the daemon shares a database with a server, prints a line per cycle, and stops at once,
// even while the model does not respond.
func TestCuratorDaemon(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	requests := make(chan struct{}, 100)
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			requests <- struct{}{}
			<-release
		}
	}))
	t.Cleanup(hanging.Close)
	t.Cleanup(func() { close(release) })
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		for _, args := range []string{"--passes all", "--llm-url " + hanging.URL} {
			d := newTestDir(t)
			db := filepath.Join(d.path, "m.db")
			d.env = []string{"AI_MEMORY_DB=" + db}
			p := startServer(t, freeport.New(t), db)
			d.storeDuplicates(t)
			cmd := command(t, d.path, append([]string{"curator", "--daemon", "--interval-secs", "1"}, strings.Fields(args)...)...)
			cmd.Env = append(cmd.Env, d.env...)
			log := &output{}
			cmd.Stdout, cmd.Stderr = log, log
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			go func() { ended <- cmd.Wait() }()
			t.Cleanup(func() { cmd.Process.Kill() })
			if strings.HasPrefix(args, "--llm") {
				<-requests
			} else {
				waitFor(t, func() bool { return strings.Contains(log.String(), "consolidated 2, ") })
				waitFor(t, func() bool { return len(p.rows(t)) == 1 })
			}
			if err := cmd.Process.Signal(signal); err != nil {
				t.Fatal(err)
			}
			select {
			case err := <-ended:
				if err != nil {
					t.Errorf("%v %s: %v\n%s", signal, args, err, log)
				}
			case <-time.After(time.Minute):
				t.Errorf("%v %s: still running after a minute", signal, args)
			}
			if lines := strings.Count(log.String(), "\n"); !strings.HasSuffix(log.String(), "curator: stopped\n") || lines > 2 {
				t.Errorf("%v %s: log\n%s", signal, args, log)
			}
		}
	}
}
