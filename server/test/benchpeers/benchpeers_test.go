//go:build integration

// The code under test runs in other processes.
//ci:race never

package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/needs"
)

// runMain is the environment variable that makes the test binary behave as benchpeers.
const runMain = "BENCHPEERS_RUN_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(runMain) != "" {
		main()
		return
	}
	m.Run()
}

func TestSummarize(t *testing.T) {
	var first, second samples
	for i := 1; i <= 60; i++ {
		first.add(time.Duration(i)*time.Millisecond, nil)
	}
	for i := 61; i <= 100; i++ {
		second.add(time.Duration(i)*time.Millisecond, nil)
	}
	second.add(time.Hour, os.ErrDeadlineExceeded)
	got := summarize([]samples{second, first}, 4*time.Second)
	got.err = nil
	want := result{Succeeded: 100, Failed: 1, PerSecond: 25, P50MS: 50, P99MS: 99}
	if got != want {
		t.Errorf("summarize() = %+v, want %+v", got, want)
	}
}

func TestMedian(t *testing.T) {
	for _, tt := range []struct {
		values []float64
		want   float64
	}{{[]float64{3}, 3}, {[]float64{9, 1}, 5}, {[]float64{7, 1, 2}, 2}} {
		if got := median(tt.values); got != tt.want {
			t.Errorf("median(%v) = %v, want %v", tt.values, got, tt.want)
		}
	}
}

func TestRatios(t *testing.T) {
	measured := func(round int, system string, perSecond, p50 float64) measurement {
		return measurement{
			Round: round, System: system, Writes: []result{{Clients: 1, PerSecond: perSecond, P50MS: p50}},
			RecallIdle: &result{P99MS: 2}, RecallLoaded: &result{P99MS: 3},
		}
	}
	got := ratios([]measurement{
		measured(1, "etcd", 100, 4), measured(1, memoryServer, 200, 1),
		measured(2, memoryServer, 100, 2), measured(2, "etcd", 200, 2),
		measured(3, "etcd", 1, 1), // the memory server failed in this round
	})
	want := []ratio{
		{Measure: "writes/s, clients: 1", To: "etcd", Lowest: 0.5, Median: 1.25, Highest: 2, PerRound: []float64{2, 0.5}},
		{Measure: "p50, clients: 1", To: "etcd", Lowest: 0.25, Median: 0.625, Highest: 1, PerRound: []float64{0.25, 1}},
		{Measure: "recall p99 under writes", To: "idle", Lowest: 1.5, Median: 1.5, Highest: 1.5, PerRound: []float64{1.5, 1.5}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("ratios (-want +got):\n%s", diff)
	}
}

func TestSelectSystems(t *testing.T) {
	installed := func() error { return nil }
	all := []system{
		{name: memoryServer, findProgram: installed},
		{name: "etcd", findProgram: installed},
		{name: "redis", findProgram: func() error { return exec.ErrNotFound }},
		{name: "postgres", findProgram: installed},
	}
	for only, want := range map[string][]string{
		"":           {memoryServer, "etcd", "postgres"},
		memoryServer: {memoryServer},
		"etcd,redis": {memoryServer, "etcd"},
	} {
		selected, err := selectSystems(all, only)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range selected {
			got = append(got, s.name)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("--only %q (-want +got):\n%s", only, diff)
		}
	}
	if _, err := selectSystems(all, "mongodb"); err == nil {
		t.Error("an unknown name is accepted")
	}
}

func TestDelayProxy(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		buffer := make([]byte, 4)
		for {
			n, err := conn.Read(buffer)
			if err != nil {
				return
			}
			conn.Write(buffer[:n])
		}
	}()
	const delay = 20 * time.Millisecond
	port, err := startDelayProxy(t.Context(), l.Addr().String(), delay)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := dialTCP(t.Context(), loopback(port))
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	fmt.Fprint(conn, "ping")
	answer := make([]byte, 4)
	if _, err := conn.Read(answer); err != nil || string(answer) != "ping" {
		t.Fatalf("answer %q, %v", answer, err)
	}
	if rtt := time.Since(start); rtt < 2*delay {
		t.Errorf("round trip %v, want at least %v", rtt, 2*delay)
	}
}

func TestMemoryServer(t *testing.T) {
	needs.Long(t)
	server := filepath.Join(t.TempDir(), "ai-memory")
	if err := gobuild.Programs(t.Context(), filepath.Dir(server), "chaosctl/cmd/ai-memory"); err != nil {
		t.Fatal(err)
	}
	t.Run("scenarios", func(t *testing.T) { testScenarios(t, server) })
	t.Run("killed", func(t *testing.T) { testKilled(t, server) })
}

// testScenarios runs every scenario for a second.
func testScenarios(t *testing.T, server string) {
	o := options{
		server: server, only: memoryServer,
		rounds: 1, duration: time.Second, rows: 50, clients: 2, rtt: 10 * time.Millisecond,
	}
	for name, measure := range scenarios() {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // they mostly wait for servers to become idle
			if name == "migrate" {
				needs.Namespaces(t)
			}
			dir, remove, err := newDataDir("") // PostgreSQL runs as another user, who cannot enter t.TempDir
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := remove(); err != nil {
					t.Error(err)
				}
			})
			result, err := measure(t.Context(), dir, o)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				return
			}
			var text bytes.Buffer
			if err := result.print(&text); err != nil {
				t.Error(err)
			}
			t.Logf("%s:\n%s", name, text.String())
			if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
				t.Errorf("%s left %v, %v", name, left, err)
			}
		})
	}
}

// testKilled kills benchpeers and expects that its servers and files disappear.
func testKilled(t *testing.T, server string) {
	dir := t.TempDir()
	cmd := exec.Command(os.Args[0], "--only", memoryServer, "--data-dir", dir, "--server", server)
	cmd.Env = append(os.Environ(), runMain+"=1")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	waitUntil := func(description string, condition func() bool) {
		for !condition() {
			if ctx.Err() != nil {
				t.Fatal("timeout: " + description)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	waitUntil("a server runs", func() bool { return countProcesses(t, "AI_MEMORY_DB="+dir) > 0 })
	cmd.Process.Kill()
	cmd.Wait()
	waitUntil("the servers have ended", func() bool { return countProcesses(t, "AI_MEMORY_DB="+dir) == 0 })
	waitUntil("the files are removed", func() bool {
		left, err := os.ReadDir(dir)
		return err == nil && len(left) == 0
	})
}

// countProcesses returns the number of processes whose environment contains a text.
func countProcesses(t *testing.T, text string) int {
	t.Helper()
	paths, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for _, path := range paths {
		environ, err := os.ReadFile(path) // fails for processes of others and those that have ended
		if err == nil && bytes.Contains(environ, []byte(text)) {
			count++
		}
	}
	return count
}
