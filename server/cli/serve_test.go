package cli_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/test/support/freeport"
)

// serverProcess is a process of "ai-memory serve".
type serverProcess struct {
	*exec.Cmd
	base   string
	output *output
	exited chan error
}

// output collects the output of a process.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// command returns the program with a home directory and no other environment. It ends after a minute.
func command(t *testing.T, home string, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Env = append(programEnv(home), "AI_MEMORY_NO_CONFIG=1")
	cmd.Dir = home
	return cmd
}

// startServer starts a server on a database and waits until it is healthy.
func startServer(t *testing.T, port int, db string, args ...string) *serverProcess {
	t.Helper()
	return startProcess(t, command(t, t.TempDir(), append([]string{"serve", "--db", db, "--port", fmt.Sprint(port)}, args...)...), port)
}

// startProcess starts a server and waits until it is healthy.
func startProcess(t *testing.T, cmd *exec.Cmd, port int) *serverProcess {
	t.Helper()
	p := &serverProcess{
		Cmd:    cmd,
		base:   fmt.Sprintf("http://127.0.0.1:%d", port),
		output: &output{},
		exited: make(chan error, 1),
	}
	p.Stdout, p.Stderr = p.output, p.output
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		p.exited <- p.Wait()
		close(p.exited)
	}()
	t.Cleanup(func() {
		p.Process.Kill()
		<-p.exited
	})
	p.waitUntilHealthy(t)
	return p
}

var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}

// waitUntilHealthy polls every 0.5 ms, for TestStartTime.
func (p *serverProcess) waitUntilHealthy(t *testing.T) {
	t.Helper()
	limit := time.After(time.Minute)
	for {
		if resp, err := client.Get(p.base + "/api/v1/health"); err == nil {
			resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return
			}
		}
		select {
		case err := <-p.exited:
			t.Fatalf("the server exited: %v\n%s", err, p.output)
		case <-limit:
			t.Fatalf("the server is not healthy after 10 s:\n%s", p.output)
		case <-time.After(500 * time.Microsecond):
		}
	}
}

// create stores a memory and returns the HTTP status, or 0 if there was no response.
func (p *serverProcess) create(title string) int {
	body, _ := json.Marshal(map[string]any{
		"title": title, "content": "content of " + title, "namespace": "n", "source": "chaos",
	})
	resp, err := client.Post(p.base+"/api/v1/memories", "application/json", bytes.NewReader(body))
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// rows returns title and content of all memories in namespace n, by id.
func (p *serverProcess) rows(t *testing.T) map[string]string {
	t.Helper()
	rows := map[string]string{}
	for offset := 0; ; offset += 200 {
		resp, err := client.Get(fmt.Sprintf("%s/api/v1/memories?namespace=n&limit=200&offset=%d", p.base, offset))
		if err != nil {
			t.Fatal(err)
		}
		var page struct {
			Count    int
			Memories []struct{ ID, Title, Content string }
		}
		err = json.NewDecoder(resp.Body).Decode(&page)
		resp.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range page.Memories {
			rows[m.ID] = m.Title + "|" + m.Content
		}
		if page.Count < 200 {
			return rows
		}
	}
}

// stop sends a signal and returns the exit status.
func (p *serverProcess) stop(t *testing.T, sig os.Signal) int {
	t.Helper()
	if err := p.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-p.exited:
		return exitStatus(t, err)
	case <-time.After(time.Minute):
		t.Fatalf("the server still runs a minute after %v:\n%s", sig, p.output)
		return -1
	}
}

func exitStatus(t *testing.T, err error) int {
	t.Helper()
	var exit *exec.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exit):
		return exit.ExitCode()
	default:
		t.Fatal(err)
		return -1
	}
}

// TestStartStop checks the output and the files of a server that is stopped by a signal.
func TestStartStop(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		dir := t.TempDir()
		db := filepath.Join(dir, "memory.db")
		port := freeport.New(t)
		p := startServer(t, port, db)
		if got := p.create("one"); got != http.StatusCreated {
			t.Fatalf("create: %d\n%s", got, p.output)
		}
		home := p.Dir
		if got := p.stop(t, sig); got != 0 {
			t.Errorf("%v: exit status %d, want 0", sig, got)
		}
		for _, line := range []string{"database: " + db, fmt.Sprintf("ai-memory listening on http://127.0.0.1:%d", port)} {
			if !strings.Contains(p.output.String(), line+"\n") {
				t.Errorf("no line %q in\n%s", line, p.output)
			}
		}
		if diff := cmp.Diff([]string{"memory.db"}, names(t, dir)); diff != "" {
			t.Errorf("beside the database (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff([]string(nil), names(t, home)); diff != "" {
			t.Errorf("in the home directory (-want +got):\n%s", diff)
		}
		if rows := startServer(t, port, db).rows(t); len(rows) != 1 {
			t.Errorf("after the restart: %v", rows)
		}
	}
}

// TestStartTime logs the time from exec to the first healthy response. The limit is loose, because the machine may be
// busy.
func TestStartTime(t *testing.T) {
	var times []time.Duration
	for range 15 {
		dir, port := t.TempDir(), freeport.New(t)
		start := time.Now()
		p := startServer(t, port, filepath.Join(dir, "memory.db"))
		times = append(times, time.Since(start))
		p.stop(t, syscall.SIGKILL)
	}
	slices.Sort(times)
	t.Logf("exec to healthy, fresh database: fastest %v, median %v, slowest %v", times[0], times[len(times)/2], times[len(times)-1])
	if times[0] > time.Second {
		t.Errorf("the fastest start took %v", times[0])
	}
}

func names(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, e := range entries {
		found = append(found, e.Name())
	}
	return found
}

// TestThreeProcesses kills and restarts one of three nodes while many writers use W=2. Every acknowledged write must
// reach every node.
func TestThreeProcesses(t *testing.T) {
	ports := []int{freeport.New(t), freeport.New(t), freeport.New(t)}
	dir := t.TempDir()
	startNode := func(i int) *serverProcess {
		var peers []string
		for j, port := range ports {
			if j != i {
				peers = append(peers, fmt.Sprintf("http://127.0.0.1:%d", port))
			}
		}
		return startServer(t, ports[i], filepath.Join(dir, fmt.Sprintf("%d.db", i)),
			"--quorum-writes", "2", "--quorum-peers", strings.Join(peers, ","), "--quorum-timeout-ms", "20000")
	}
	nodes := []*serverProcess{startNode(0), startNode(1), startNode(2)}

	const writes, writers = 100, 8
	write := func(name string) []string {
		var (
			mu    sync.Mutex
			acked []string
			all   sync.WaitGroup
		)
		next := make(chan int)
		for range writers {
			all.Go(func() {
				for i := range next {
					title := fmt.Sprint(name, " ", i)
					if nodes[0].create(title) == http.StatusCreated {
						mu.Lock()
						acked = append(acked, title)
						mu.Unlock()
					}
				}
			})
		}
		for i := range writes {
			if name == "kill" && i == writes/2 {
				nodes[2].stop(t, syscall.SIGKILL)
			}
			next <- i
		}
		close(next)
		all.Wait()
		return acked
	}

	start := time.Now()
	acked := write("healthy")
	t.Logf("%d writes, %d acknowledged at W=2, from %d writers: %v", writes, len(acked), writers, time.Since(start))
	if len(acked) != writes {
		t.Errorf("%d of %d acknowledged", len(acked), writes)
	}
	acked = append(acked, write("kill")...)
	if len(acked) != 2*writes {
		t.Errorf("%d of %d acknowledged although two nodes were always up", len(acked), 2*writes)
	}
	nodes[2] = startNode(2)
	start = time.Now()
	for len(nodes[2].rows(t)) < len(acked) {
		if time.Since(start) > time.Minute { // even a busy machine is faster
			t.Fatalf("after a minute the restarted node has %d of %d rows", len(nodes[2].rows(t)), len(acked))
		}
	}
	t.Logf("the restarted node had all rows %v after it was healthy", time.Since(start))
	want := nodes[0].rows(t)
	for i, n := range nodes {
		if diff := cmp.Diff(want, n.rows(t)); diff != "" {
			t.Errorf("node %d differs (-node 0 +node %d):\n%s", i, i, diff)
		}
	}
	stored := map[string]bool{}
	for _, row := range want {
		title, _, _ := strings.Cut(row, "|")
		stored[title] = true
	}
	for _, title := range acked {
		if !stored[title] {
			t.Errorf("acknowledged write is lost: %s", title)
		}
	}
}

// TestUsage checks errors of the command line and of serve.
func TestUsage(t *testing.T) {
	t.Parallel()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { busy.Close() }) // after the parallel subtests
	taken := fmt.Sprint(busy.Addr().(*net.TCPAddr).Port)
	for _, test := range []struct {
		args   []string
		status int
		stdout string
		stderr string // a prefix
	}{
		{nil, 2, "", "error: 'ai-memory' requires a subcommand but one was not provided"},
		{[]string{"unknown"}, 2, "", "error: unrecognized subcommand 'unknown'"},
		{[]string{"--nothing"}, 2, "", "error: unexpected argument '--nothing' found"},
		{[]string{"serve", "--nothing"}, 2, "", "error: unexpected argument '--nothing' found"},
		{[]string{"serve", "--port", "x"}, 2, "", "error: "},
		{[]string{"serve", "--port", "70000"}, 2, "", "error: port 70000"},
		{[]string{"serve", "--quorum-writes", "-1"}, 2, "", "error: "},
		{[]string{"serve", "--quorum-writes", "2"}, 2, "", "error: --quorum-writes 2 exceeds the number of nodes, which is 1"},
		{[]string{"serve", "--quorum-writes", "3", "--quorum-peers", "http://a"}, 2, "", "error: --quorum-writes 3 exceeds the number of nodes"},
		{[]string{"serve", "here"}, 2, "", "error: unexpected argument 'here'"},
		{[]string{"serve", "--quorum-writes", "2", "--quorum-peers", ""}, 2, "", `error: quorum peer 1 (""): it is empty`},
		{[]string{"serve", "--quorum-writes", "2", "--quorum-peers", "http://a,nonsense"}, 2, "", `error: quorum peer 2 ("nonsense")`},
		{[]string{"serve", "--db", "no/such/folder/x.db"}, 1, "", "Error: failed to open database"},
		{[]string{"serve", "--db", "x.db", "--port", taken}, 1, "", "Error: listen tcp 127.0.0.1:" + taken},
		{[]string{"--version"}, 0, "ai-memory 0.6.0\n", ""},
		{[]string{"-V"}, 0, "ai-memory 0.6.0\n", ""},
	} {
		t.Run(strings.Join(test.args, " "), func(t *testing.T) {
			t.Parallel()
			cmd := command(t, t.TempDir(), test.args...)
			var stdout, stderr bytes.Buffer
			cmd.Stdout, cmd.Stderr = &stdout, &stderr
			if got := exitStatus(t, cmd.Run()); got != test.status {
				t.Errorf("exit status %d, want %d", got, test.status)
			}
			if !strings.HasPrefix(stderr.String(), test.stderr) {
				t.Errorf("stderr %q, want prefix %q", stderr.String(), test.stderr)
			}
			if test.status != 1 && stdout.String() != test.stdout {
				t.Errorf("stdout %q, want %q", stdout.String(), test.stdout)
			}
		})
	}
}

// TestDatabaseFlag checks the precedence of --db before and after the command, and of AI_MEMORY_DB.
func TestDatabaseFlag(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		before, after []string
		env           string
		want          string
	}{
		"before":              {before: []string{"--db", "a.db"}, want: "a.db"},
		"after":               {after: []string{"--db", "a.db"}, want: "a.db"},
		"both":                {before: []string{"--db", "b.db"}, after: []string{"--db", "a.db"}, want: "a.db"},
		"environment":         {env: "e.db", want: "e.db"},
		"before, environment": {before: []string{"--db", "a.db"}, env: "e.db", want: "a.db"},
		"after, environment":  {after: []string{"--db", "a.db"}, env: "e.db", want: "a.db"},
		"default":             {want: "ai-memory.db"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			cmd := command(t, home, slices.Concat(test.before, []string{"serve", "--host", "no.such.host.invalid"}, test.after)...)
			if test.env != "" {
				cmd.Env = append(cmd.Env, "AI_MEMORY_DB="+test.env)
			}
			if err := cmd.Run(); exitStatus(t, err) != 1 {
				t.Errorf("unknown host: %v", err)
			}
			if diff := cmp.Diff([]string{test.want}, names(t, home)); diff != "" {
				t.Errorf("created files (-want +got):\n%s", diff)
			}
		})
	}
}
