// A race in this package would corrupt a history or a fault.
//ci:race always

package cluster_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/test/support/freeport"
)

func TestMain(m *testing.M) {
	if mode := os.Getenv(modeEnv); mode != "" {
		os.Exit(runNode(mode, os.Args[1]))
	}
	if os.Getenv(sandboxEnv) != "" {
		if err := sandbox.Enter(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	goleak.VerifyTestMain(m)
}

// hostRuntime runs nodes without namespaces.
type hostRuntime struct{}

func (hostRuntime) Start(_ context.Context, _ int, cmd *exec.Cmd) error { return cmd.Start() }
func (hostRuntime) Address(int) string                                  { return "127.0.0.1" }

// testSystem runs this test binary as a server without a protocol. Each node has its own mode.
type testSystem struct {
	cluster.System // not called
	modes          []string
}

func (s testSystem) Command(n cluster.NodeConfig) *exec.Cmd {
	return nodeCommand(s.modes[n.Index], n.Address())
}

func (testSystem) Ready(ctx context.Context, n cluster.NodeConfig) error {
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for {
		conn, err := net.Dial("tcp", n.Address())
		if err == nil {
			conn.Close()
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-ticker.C:
		}
	}
}

// newCluster returns a cluster with a node for each mode. It is closed after the test.
func newCluster(t *testing.T, modes ...string) *cluster.Cluster {
	t.Helper()
	var addresses []string
	for range modes {
		addresses = append(addresses, net.JoinHostPort("127.0.0.1", strconv.Itoa(freeport.New(t))))
	}
	return newClusterAt(t, hostRuntime{}, addresses, modes...)
}

func newClusterAt(t *testing.T, runtime cluster.Runtime, addresses []string, modes ...string) *cluster.Cluster {
	t.Helper()
	dir := t.TempDir()
	var configs []cluster.NodeConfig
	for i := range modes {
		configs = append(configs, cluster.NodeConfig{
			Index: i, Addresses: addresses, Dir: filepath.Join(dir, fmt.Sprint("node", i)),
		})
	}
	options := cluster.Options{LogDir: filepath.Join(dir, "logs")}
	c, err := cluster.New(testSystem{modes: modes}, runtime, configs, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return c
}

// waitTimeout bounds waits where the duration does not matter. Even a busy machine is faster.
const waitTimeout = 30 * time.Second

// must calls a method that starts or stops nodes and fails the test on error.
func must(t *testing.T, do func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		t.Fatal(err)
	}
}

// eventually waits for a condition.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: %s", waitTimeout, what)
		}
	}
}
