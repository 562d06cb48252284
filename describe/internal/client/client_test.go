package client_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/describe/internal/client"
	"chaosctl/runner/load"
)

const (
	patience = 30 * time.Second
	greet    = `echo '{"protocol":1,"operations":["put"]}'; `
)

func config(t *testing.T, timeout time.Duration, command ...string) client.Config {
	t.Helper()
	if len(command) == 0 {
		command = []string{"python3", "client.py"}
	}
	// The test's client never uses the addresses.
	return client.Config{
		Command: command, Dir: "testdata", WorkDir: t.TempDir(), Timeout: timeout, Addresses: []string{"127.0.0.1:80", "[::1]:81", "127.0.0.1:1"},
		Start: (*exec.Cmd).Start,
	}
}

func start(t *testing.T, config client.Config) *client.Client {
	t.Helper()
	c, err := client.Start(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// get repeats a read until it is answered.
func get(ctx context.Context, t *testing.T, c *client.Client, node int, key string) (value string) {
	t.Helper()
	await(ctx, t, func(ctx context.Context) (err error) {
		value, _, err = c.Get(ctx, node, key)
		return err
	})
	return value
}

func await(ctx context.Context, t *testing.T, condition func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := cluster.Await(ctx, 10*time.Millisecond, condition); err != nil {
		t.Fatal(err)
	}
}

func awaitEnd(t *testing.T, pid string) {
	t.Helper()
	await(t.Context(), t, func(context.Context) error {
		if stat, err := os.ReadFile("/proc/" + pid + "/stat"); err == nil && !strings.Contains(string(stat), ") Z ") {
			return fmt.Errorf("process %s still runs", pid)
		}
		return nil
	})
}

func wantWords(t *testing.T, got any, words ...string) {
	t.Helper()
	for _, want := range words {
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%.500q does not contain %q", fmt.Sprint(got), want)
		}
	}
}

func readLog(t *testing.T, config client.Config) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(config.WorkDir, "client.log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestOutcomes(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), start(t, config(t, patience))
	value := "\"ä\"\n漢🙂" + strings.Repeat("x", 200<<10)
	put := func(key string) cluster.WriteResult { return c.Put(ctx, 0, key, value, nil) }
	swap := func(key, expected string) cluster.WriteResult {
		return c.Swap(ctx, 0, cluster.Swap{ID: key, Expected: expected, Value: "new"})
	}
	for i, test := range []struct {
		got, want cluster.WriteResult
		err       string
	}{
		{got: put("a.1"), want: cluster.WriteResult{Outcome: cluster.Acknowledged}},
		{got: put("a.2"), want: cluster.WriteResult{Outcome: cluster.Acknowledged}},
		{got: put("b.1"), want: cluster.WriteResult{Outcome: cluster.Acknowledged}},
		{got: put("refuse"), want: cluster.WriteResult{Outcome: cluster.Refused, Code: 1, Body: "Refused: two lines"}},
		{got: put("listed"), want: cluster.WriteResult{Outcome: cluster.Refused, Code: 1, Body: "PermissionError: two lines"}},
		{got: put("follow"), want: cluster.WriteResult{Outcome: cluster.Refused, Code: 1, Body: "NotLeader: two lines", NotLeader: true}},
		{got: put("reset"), err: "OSError: two lines"},
		{got: c.Put(ctx, 2, "k", "v", func() { t.Error("sent without a connection") }), want: cluster.WriteResult{Outcome: cluster.Refused}, err: "nobody listens"},
		{got: swap("a.2", "other"), want: cluster.WriteResult{Outcome: cluster.Refused, Code: 1, Body: "refused mismatch", Mismatch: true}},
		{got: swap("a.2", value), want: cluster.WriteResult{Outcome: cluster.Acknowledged}},
		{got: swap("forget", ""), err: "swap must return True or False"},
		{got: c.Delete(ctx, 0, "none", nil), want: cluster.WriteResult{Outcome: cluster.Refused, Code: 1, Body: "refused not_found", NotFound: true}},
	} {
		if test.err != "" {
			wantWords(t, test.got.Err, test.err)
			test.got.Err = nil
		}
		if test.got != test.want {
			t.Errorf("request %d: got %+v, want %+v", i, test.got, test.want)
		}
	}
	for node, want := range []map[string]string{{"a.1": value, "a.2": "new"}, {}} {
		if got, err := c.List(ctx, node, "a."); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("node %d lists %.100q, %v", node, got, err)
		}
	}
	if _, found, err := c.Get(ctx, 1, "a.1"); found || err != nil {
		t.Errorf("node 1 has a key of node 0: %v", err)
	}
	r := c.Transact(ctx, 0, "t.", cluster.Transaction{Steps: []cluster.Step{{Key: 1}, {Key: 1, Append: 5}, {Key: 1}}})
	if r.Outcome != cluster.Acknowledged || !reflect.DeepEqual(r.Lists, [][]int{{}, {5}}) {
		t.Errorf("transaction: %+v", r)
	}
	_, err := c.Leader(ctx, 0)
	wantWords(t, err, "the client has no operation leader")
	if err := c.Close(); err != nil {
		t.Errorf("failed requests are no mistake of the client: %v", err)
	}
}

func TestEachClientIsASession(t *testing.T) {
	t.Parallel()
	c := start(t, config(t, patience))
	first := make([]string, 16)
	var clients sync.WaitGroup
	for i := range first {
		clients.Go(func() { first[i], _, _ = c.Get(load.WithClient(t.Context(), i), 1, "who") })
	}
	clients.Wait()
	for i, want := range first {
		if got := get(load.WithClient(t.Context(), i), t, c, 1, "who"); got != want || !strings.HasPrefix(got, fmt.Sprintf("%d [::1]:81 ", i)) {
			t.Errorf("client %d used %q and then %q", i, want, got)
		}
	}
	ctx := load.WithClient(t.Context(), 0)
	if c.Put(ctx, 1, "reset", "", nil); get(ctx, t, c, 1, "who") == first[0] {
		t.Error("a connection was used again after an unknown outcome")
	}
	if c.CloseIdle(1); get(load.WithClient(ctx, 1), t, c, 1, "who") == first[1] {
		t.Error("a closed connection was used again")
	}
}

func TestClientThatDiesOrHangsIsRestarted(t *testing.T) {
	t.Parallel()
	for key, logged := range map[string]string{"die": "chaosctl: the client ended (exit status 1)", "hang": "chaosctl: the client hangs"} {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			config := config(t, 4*time.Second)
			ctx, c := t.Context(), start(t, config)
			pid, child := get(ctx, t, c, 0, "pid"), get(ctx, t, c, 0, "child")
			if r := c.Put(ctx, 0, key, "", nil); r.Outcome != cluster.Unknown || r.Err == nil {
				t.Errorf("got %+v, want an unknown outcome", r)
			}
			awaitEnd(t, pid)
			awaitEnd(t, child)
			pid, child = get(ctx, t, c, 0, "pid"), get(ctx, t, c, 0, "child")
			if err := c.Close(); err != nil {
				t.Error(err)
			}
			awaitEnd(t, pid)
			awaitEnd(t, child)
			wantWords(t, readLog(t, config), "a driver greets", "put "+key, logged)
			if files, _ := os.ReadDir(config.WorkDir); len(files) != 1 {
				t.Errorf("left %v", files)
			}
		})
	}
}

func TestClientThatCannotStart(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"echo no module named kazoo >&2; exit 3":       "the client ended (exit status 3): no module named kazoo",
		`printf '\033[31mhello\n'; cat`:                `the client wrote "\x1b[31mhello": its first line must be`,
		`printf '\357\273\277{"protocol":2}\r\n'; cat`: "this chaosctl speaks protocol 1",
		`echo '{"protocol":2}'; cat`:                   "this chaosctl speaks protocol 1",
	} {
		_, err := client.Start(t.Context(), config(t, patience, "sh", "-c", script))
		wantWords(t, err, want)
	}
	_, err := client.Start(t.Context(), config(t, patience, "./missing"))
	wantWords(t, err, "start the client", "./missing")
}

func TestBadLines(t *testing.T) {
	t.Parallel()
	const decodingTime = 10 * patience // for 64 MiB under the race detector
	for script, want := range map[string]string{
		"echo oops":                             `the client wrote "oops": a response is a JSON object`,
		`echo '{"id":2,"outcome":"ok"}'`:        "the outcome must be acknowledged, refused or unknown",
		`echo '{"id":99,"outcome":"refused"}'`:  "no request with this id",
		`head -c 70000000 /dev/zero | tr \\0 x`: "a line is longer than the limit of 64 MiB",
	} {
		c := start(t, config(t, decodingTime, "sh", "-c", greet+"read request; "+script+"; cat >/dev/null"))
		wantWords(t, c.Put(t.Context(), 0, "k", "v", nil).Err, want)
		err := c.Close()
		if wantWords(t, err, want); len(fmt.Sprint(err)) > 400 || strings.Contains(fmt.Sprint(err), "\n") {
			t.Errorf("want one short line: %.500q", err)
		}
	}
}

func TestBadValuesAreBlamedOnTheClient(t *testing.T) {
	t.Parallel()
	c := start(t, config(t, patience))
	_, err := c.List(t.Context(), 0, "forget")
	wantWords(t, err, `answered list with "null"`)
	_, _, err = c.Get(t.Context(), 0, "number")
	wantWords(t, err, `answered get with "7": want a string or null`)
	wantWords(t, c.Close(), "answered list")
}

func TestFailedRestartIsBlamedOnTheClient(t *testing.T) {
	t.Parallel()
	c := start(t, config(t, patience, "sh", "-c", `mkdir "$0" || exit 1; `+greet+"read request", filepath.Join(t.TempDir(), "lock")))
	for range 2 {
		if r := c.Put(t.Context(), 0, "k", "v", nil); r.Outcome != cluster.Refused {
			t.Errorf("got %+v without a connection", r)
		}
	}
	wantWords(t, c.Close(), "the client ended (exit status 1)", "mkdir")
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
