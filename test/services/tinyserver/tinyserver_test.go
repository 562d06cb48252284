package main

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
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// TestMain runs the server if the test binary was started under the name of one.
func TestMain(m *testing.M) {
	if strings.HasPrefix(filepath.Base(os.Args[0]), "tinyserver") && len(os.Args) > 1 && os.Args[1] == "serve" {
		main()
		return
	}
	os.Exit(m.Run())
}

// cluster is three servers on loopback.
type cluster struct {
	t     *testing.T
	bin   string
	dir   string
	ports [3]int
	nodes [3]*exec.Cmd
}

func startCluster(t *testing.T, d defect) *cluster {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	name := "tinyserver"
	if d != "" {
		name += "-" + string(d)
	}
	dir := t.TempDir()
	c := &cluster{t: t, dir: dir, bin: filepath.Join(dir, name), ports: freePorts(t)}
	if err := os.Symlink(self, c.bin); err != nil {
		t.Fatal(err)
	}
	for i := range c.nodes {
		c.start(i)
		t.Cleanup(func() { c.kill(i) })
	}
	return c
}

// portBlock gives parallel tests different ports.
var portBlock atomic.Int32

// freePorts returns three consecutive ports. The second ends in 8, which the truncate defect needs.
func freePorts(t *testing.T) [3]int {
	t.Helper()
	for {
		base := 20_007 + 10*int(portBlock.Add(1))
		if base > 30_000 {
			t.Fatal("no three consecutive free ports")
		}
		ports := [3]int{base, base + 1, base + 2}
		free := !slices.ContainsFunc(ports[:], func(port int) bool {
			var listen net.ListenConfig
			l, err := listen.Listen(t.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", port))
			if err == nil {
				err = l.Close()
			}
			return err != nil
		})
		if free {
			return ports
		}
	}
}

func (c *cluster) url(i int) string { return fmt.Sprintf("http://127.0.0.1:%d", c.ports[i]) }

// start starts a node on its existing data and waits until it is healthy.
func (c *cluster) start(i int) {
	c.t.Helper()
	var peers []string
	for j := range c.ports {
		if j != i {
			peers = append(peers, c.url(j))
		}
	}
	cmd := exec.Command(c.bin, "serve", "--host", "127.0.0.1", "--port", strconv.Itoa(c.ports[i]),
		"--quorum-writes", "2", "--quorum-peers", strings.Join(peers, ","), "--quorum-timeout-ms", "60000")
	cmd.Env = []string{"AI_MEMORY_DB=" + filepath.Join(c.dir, fmt.Sprintf("node%d.jsonl", i))}
	cmd.Stderr = c.t.Output()
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.nodes[i] = cmd
	c.eventually(func() error {
		status, body := c.call(http.MethodGet, i, "/health", "")
		if status != http.StatusOK {
			return fmt.Errorf("node%d: %d %s", i, status, body)
		}
		return nil
	})
}

func (c *cluster) kill(i int) {
	if c.nodes[i] == nil {
		return
	}
	_ = c.nodes[i].Process.Kill()
	_ = c.nodes[i].Wait() // returns the kill as an error
	c.nodes[i] = nil
}

func (c *cluster) eventually(check func() error) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for err := check(); err != nil; err = check() {
		select {
		case <-ctx.Done():
			c.t.Fatal(err)
		case <-tick.C:
		}
	}
}

func (c *cluster) call(method string, i int, path, body string) (int, string) {
	request, err := http.NewRequestWithContext(c.t.Context(), method, c.url(i)+"/api/v1"+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	text, err := io.ReadAll(response.Body)
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(text)
}

func (c *cluster) create(i int, title string) (int, string) {
	body := fmt.Sprintf(`{"title":%q,"content":%q,"namespace":"ns","source":"chaos"}`, title, "content of "+title)
	return c.call(http.MethodPost, i, "/memories", body)
}

// createMany creates n rows and returns the titles of the acknowledged ones.
func (c *cluster) createMany(i, n int, prefix string) []string {
	var acked []string
	for w := range n {
		title := fmt.Sprintf("%s-%d", prefix, w)
		if status, _ := c.create(i, title); status == http.StatusCreated {
			acked = append(acked, title)
		}
	}
	return acked
}

// readAll pages through a node's rows and returns their contents by title.
func (c *cluster) readAll(i, pageSize int) map[string]string {
	c.t.Helper()
	rows := map[string]string{}
	for offset := 0; ; offset += pageSize {
		status, body := c.call(http.MethodGet, i, fmt.Sprintf("/memories?namespace=ns&limit=%d&offset=%d", pageSize, offset), "")
		var got struct {
			Memories []row
			Count    int
		}
		if err := json.NewDecoder(bytes.NewBufferString(body)).Decode(&got); err != nil || status != http.StatusOK {
			c.t.Fatalf("list node%d: %d %s: %v", i, status, body, err)
		}
		for _, r := range got.Memories {
			rows[r.Title] = r.Content
		}
		if got.Count < pageSize {
			return rows
		}
	}
}

// missing returns the titles that a node lacks or stores with other content.
func (c *cluster) missing(i int, titles []string) []string {
	c.t.Helper()
	contents := c.readAll(i, 7)
	return slices.DeleteFunc(slices.Clone(titles), func(title string) bool { return contents[title] == "content of "+title })
}

func (c *cluster) waitForConvergence(titles []string) {
	c.t.Helper()
	c.eventually(func() error {
		for i := range c.nodes {
			if missing := c.missing(i, titles); len(missing) > 0 {
				return fmt.Errorf("node%d is missing %v", i, missing)
			}
		}
		return nil
	})
}

func TestAcknowledgedRowsSurviveKills(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "")
	acked := c.createMany(0, 30, "before")
	if len(acked) != 30 {
		t.Fatalf("acknowledged %d of 30", len(acked))
	}
	c.waitForConvergence(acked)

	c.kill(2)
	more := c.createMany(1, 5, "one-down")
	if len(more) != 5 {
		t.Fatalf("acknowledged %d of 5 with one peer down", len(more))
	}
	acked = append(acked, more...)

	c.kill(1)
	if status, body := c.create(0, "alone"); status != http.StatusServiceUnavailable {
		t.Fatalf("write without peers: %d %s, want 503", status, body)
	}
	c.kill(0)
	for i := range c.nodes {
		c.start(i)
	}
	c.waitForConvergence(append(acked, "alone"))
}

func TestDamagedRowIsNotPassedOn(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "")
	acked := c.createMany(0, 3, "intact")
	c.waitForConvergence(acked)
	c.kill(0)
	path := filepath.Join(c.dir, "node0.jsonl")
	stored, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, bytes.ReplaceAll(stored, []byte("intact"), []byte("broken")), 0o600); err != nil {
		t.Fatal(err)
	}
	c.start(0)
	c.waitForConvergence(acked)
	damaged := strings.ReplaceAll(acked[0], "intact", "broken")
	for i := range c.nodes {
		if len(c.missing(i, []string{damaged})) == 0 {
			t.Errorf("node%d shows %s", i, damaged)
		}
	}
}

func TestIncompleteLineIsDropped(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "")
	acked := c.createMany(0, 3, "w")
	c.waitForConvergence(acked)
	c.kill(0)
	file, err := os.OpenFile(filepath.Join(c.dir, "node0.jsonl"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.WriteString(`{"row":{"id":"half`); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	c.start(0)
	acked = append(acked, c.createMany(0, 3, "after")...)
	c.kill(0)
	c.start(0)
	c.waitForConvergence(acked)
}

func TestListLimits(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "")
	c.createMany(0, 205, "w")
	for query, want := range map[string]int{"": 20, "limit=1000": 200, "limit=0": 0, "limit=200&offset=200": 5} {
		status, body := c.call(http.MethodGet, 0, "/memories?"+query, "")
		var got struct{ Count int }
		if err := json.Unmarshal([]byte(body), &got); err != nil || status != http.StatusOK || got.Count != want {
			t.Errorf("list?%s: %d rows, status %d, %v; want %d rows", query, got.Count, status, err, want)
		}
	}
}

// TestDefects checks that each defect breaks a property of the correct server.
func TestDefects(t *testing.T) {
	t.Parallel()
	tests := map[defect]func(*testing.T, *cluster){
		ackBeforePeers: func(t *testing.T, c *cluster) {
			acked := c.createMany(0, 9, "w")
			c.kill(1)
			c.start(1) // pulls from its peers again
			c.waitForConvergence(acked[:1])
			if len(acked) != 9 || len(c.missing(2, acked)) == 0 {
				t.Errorf("acknowledged %d of 9, and node2 is missing none", len(acked))
			}
		},
		emptyAfterKill: func(t *testing.T, c *cluster) {
			acked := c.createMany(0, 3, "w")
			for i := range c.nodes {
				c.kill(i)
			}
			c.start(0)
			if missing := c.missing(0, acked); len(missing) != 3 {
				t.Errorf("after the kill, node0 is missing %v, want all", missing)
			}
		},
		ackInPartition: func(t *testing.T, c *cluster) {
			c.kill(1)
			c.kill(2)
			if status, body := c.create(0, "alone"); status != http.StatusCreated || !strings.Contains(body, `"quorum_acks":2`) {
				t.Errorf("write without peers: %d %s, want 201 with 2 acks", status, body)
			}
		},
		truncate: func(t *testing.T, c *cluster) {
			acked := c.createMany(0, 9, "w")
			c.eventually(func() error {
				if rows := len(c.readAll(1, 100)); rows < 9 {
					return fmt.Errorf("node1 has %d of 9 rows", rows)
				}
				return nil
			})
			if got := len(c.missing(0, acked)); got != 0 {
				t.Errorf("node0 is missing %d rows, want none", got)
			}
			if got := len(c.missing(1, acked)); got == 0 {
				t.Error("node1 truncated no row")
			}
		},
		list20: func(t *testing.T, c *cluster) {
			c.createMany(0, 25, "w")
			if got := len(c.readAll(0, 100)); got != 20 {
				t.Errorf("node0 lists %d rows, want 20", got)
			}
		},
		neverAck: func(t *testing.T, c *cluster) {
			if acked := c.createMany(0, 3, "w"); len(acked) != 0 {
				t.Errorf("acknowledged %v", acked)
			}
		},
		refuseChaos: func(t *testing.T, c *cluster) {
			status, body := c.create(0, "w")
			if status != http.StatusBadRequest || !strings.Contains(body, "invalid source 'chaos' — must be one of: user") {
				t.Errorf("write with source chaos: %d %s", status, body)
			}
		},
	}
	for d, test := range tests {
		t.Run(string(d), func(t *testing.T) {
			t.Parallel()
			test(t, startCluster(t, d))
		})
	}
	if got, want := len(tests)+1, len(defects()); got != want { // TestDieAtStart covers the last one
		t.Errorf("%d of %d defects are tested", got, want)
	}
}

func TestDieAtStart(t *testing.T) {
	t.Parallel()
	var stderr bytes.Buffer
	err := run(t.Context(), []string{"tinyserver-die-at-start", "serve"}, filepath.Join(t.TempDir(), "db"), &stderr)
	if err == nil || !strings.Contains(err.Error(), "simulated disk failure") {
		t.Errorf("run: %v, want a simulated disk failure", err)
	}
}

func TestUnknownDefect(t *testing.T) {
	t.Parallel()
	if _, err := parseDefect("/bin/tinyserver-never-acks"); err == nil {
		t.Error("parseDefect accepted a misspelt defect")
	}
}
