//go:build integration

package sandbox_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/sandbox"
	"chaosctl/test/support/needs"
)

// attemptEnv identifies the processes of one attempt.
const attemptEnv = "SANDBOX_TEST_ATTEMPT"

// runTool starts a sandbox and waits until this process is killed.
func runTool() int {
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), toolEnv+"=", loopEnv+"=1")
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	child, err := sandbox.Start(cmd)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Fprintln(os.Stderr, child.Wait())
	return 1
}

// loop starts a cluster in the sandbox of a tool and impairs links until it is killed.
func loop() error {
	if err := sandbox.Enter(); err != nil {
		return err
	}
	network, err := sandbox.Build(3)
	if err != nil {
		return err
	}
	for i := range 3 {
		cmd := nodeCommand()
		cmd.Env = append(cmd.Env, loopEnv+"=")
		if err := network.Start(context.Background(), i, cmd); err != nil {
			return err
		}
	}
	ctx := context.Background()
	for {
		for _, impair := range []func() (*sandbox.Impairment, error){
			func() (*sandbox.Impairment, error) { return network.Cut(ctx, node0Links) },
			func() (*sandbox.Impairment, error) { return network.Lose(ctx, node0Links, 0.5) },
			func() (*sandbox.Impairment, error) { return network.Delay(ctx, node0Links, time.Second, 0) },
		} {
			i, err := impair()
			if err != nil {
				return err
			}
			if err := i.Heal(ctx); err != nil {
				return err
			}
		}
	}
}

func TestEverythingEndsWithTheTool(t *testing.T) {
	needs.Namespaces(t)
	const (
		attempts      = 20
		timeout       = 20 * time.Second
		startTimeout  = time.Minute
		toolProcesses = 5 // the tool, the sandbox and three nodes
	)
	if needs.IsRoot() {
		isolateMounts(t)
	}
	before := hostState(t)
	var slowest time.Duration
	mostProcesses := 0
	for attempt := range attempts {
		variable := fmt.Sprintf("%s=%d-%d", attemptEnv, os.Getpid(), attempt)
		var stderr bytes.Buffer
		tool := exec.Command("/proc/self/exe")
		tool.Env = append(os.Environ(), toolEnv+"=1", variable)
		tool.Stderr = &stderr
		started := time.Now()
		if err := tool.Start(); err != nil {
			t.Fatal(err)
		}
		// Kill some tools before the sandbox is ready, and the others while links change.
		for ready := attempt%2 == 0; !ready; time.Sleep(time.Millisecond) {
			running, _ := processesWith(t, variable)
			ready = len(running) >= toolProcesses || time.Since(started) > startTimeout
		}
		time.Sleep(rand.N(150 * time.Millisecond))
		processes, namespaces := processesWith(t, variable)
		mostProcesses = max(mostProcesses, len(processes))
		killed := time.Now()
		tool.Process.Kill()
		tool.WaitDelay = timeout
		tool.Wait()
		for ; ; time.Sleep(time.Millisecond) {
			left, _ := processesWith(t, variable)
			inUse := usersOf(t, namespaces)
			if len(left)+len(inUse) == 0 {
				break
			}
			if time.Since(killed) > timeout {
				t.Fatalf("attempt %d: processes %v and namespaces %v are left; output of the tool: %s",
					attempt, left, inUse, stderr.Bytes())
			}
		}
		slowest = max(slowest, time.Since(killed))
	}
	t.Logf("killed %d tools with up to %d processes; all ended within %v", attempts, mostProcesses, slowest)
	if mostProcesses < toolProcesses {
		t.Errorf("no tool had more than %d processes", mostProcesses)
	}
	if diff := cmp.Diff(before, hostState(t)); diff != "" {
		t.Errorf("the host changed (-before +after):\n%s", diff)
	}
}

// processesWith returns the processes with an environment variable and their network namespaces,
// except the namespace of this process.
func processesWith(t *testing.T, variable string) (processes []string, namespaces map[string]bool) {
	t.Helper()
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		t.Fatal(err)
	}
	own, err := os.Readlink("/proc/thread-self/ns/net") // the main thread may have stayed in a node
	if err != nil {
		t.Fatal(err)
	}
	namespaces = make(map[string]bool)
	for _, dir := range dirs {
		environ, err := os.ReadFile(filepath.Join(dir, "environ"))
		if err != nil || !slices.Contains(strings.Split(string(environ), "\x00"), variable) {
			continue
		}
		processes = append(processes, dir)
		if ns, err := os.Readlink(filepath.Join(dir, "ns/net")); err == nil && ns != own {
			namespaces[ns] = true
		}
	}
	return processes, namespaces
}

// usersOf returns the processes that are in one of the network namespaces.
func usersOf(t *testing.T, namespaces map[string]bool) []string {
	t.Helper()
	links, err := filepath.Glob("/proc/[0-9]*/ns/net")
	if err != nil {
		t.Fatal(err)
	}
	var users []string
	for _, link := range links {
		if ns, err := os.Readlink(link); err == nil && namespaces[ns] {
			users = append(users, link)
		}
	}
	return users
}

// hostState returns the interfaces, mounts and, for root, firewall rules of the host. A sandbox must not change them.
func hostState(t *testing.T) map[string]string {
	t.Helper()
	state := make(map[string]string)
	interfaces, err := filepath.Glob("/sys/class/net/*")
	if err != nil {
		t.Fatal(err)
	}
	state["interfaces"] = strings.Join(interfaces, "\n")
	state["mounts"] = readMounts(t)
	if needs.IsRoot() {
		rules, err := exec.CommandContext(t.Context(), "iptables", "-S").CombinedOutput()
		if err != nil {
			t.Fatalf("list rules: %v: %s", err, rules)
		}
		state["rules"] = string(rules)
	}
	return state
}

func readMounts(t *testing.T) string {
	t.Helper()
	mounts, err := os.ReadFile("/proc/thread-self/mountinfo")
	if err != nil {
		t.Fatal(err)
	}
	return string(mounts)
}

// isolateMounts gives the test its own mount namespace, because the tests of other packages mount disks meanwhile. The mounts are
// shared, as under systemd, so that they would show each mount that leaves a sandbox.
func isolateMounts(t *testing.T) {
	t.Helper()
	runtime.LockOSThread() // the thread ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Fatal(err)
	}
	// The copy of another test's mount would vanish with its t.TempDir.
	for line := range strings.Lines(readMounts(t)) {
		point := strings.Fields(line)[4]
		if strings.HasPrefix(point, filepath.Join(os.TempDir(), "Test")) {
			_ = unix.Unmount(point, unix.MNT_DETACH) // it may have vanished already
		}
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SHARED, ""); err != nil {
		t.Fatal(err)
	}
}
