//go:build e2e

package e2e_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/internal/linux/procs"
	"chaosctl/metrics"
	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
)

// confined returns a command of chaosctl that can make no namespace, as in an ordinary container.
func (w workspace) confined(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := w.command(t, currentUser(), args...)
	if needs.HasNamespaces() { // the limit applies to the new user namespace only
		const script = `echo 0 >/proc/sys/user/max_user_namespaces && exec setpriv --bounding-set=-all --inh-caps=-all "$0" "$@"`
		cmd.Args = append([]string{"unshare", "--map-root-user", "sh", "-c", script}, cmd.Args...)
		cmd.Path, cmd.Err = exec.LookPath("unshare")
	}
	return cmd
}

// newPlainStore returns a workspace in which store.yaml describes testdata/plain.py with its arguments.
func newPlainStore(t *testing.T, port int, arguments string) workspace {
	t.Helper()
	w := newWorkspaceOnAnyHost(t, currentUser())
	w.writeText(t, "plain.py", string(fileContent(t, "testdata/plain.py")))
	w.writeText(t, "store.yaml", fmt.Sprintf(`name: store
node: {port: %d, ready_timeout: 1m, command: "python3 plain.py %s"}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
defaults: {nodes: 2, writes: 30}
`, port, arguments))
	return w
}

// processes returns those that work in the workspace.
func (w workspace) processes() []int {
	return slices.DeleteFunc(procs.All(), func(pid int) bool {
		dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
		return !strings.HasPrefix(dir+"/", w.dir+"/")
	})
}

func (r *process) result(t *testing.T) result {
	t.Helper()
	status := r.wait(t)
	return result{workspace: r.workspace, stdout: r.stdout.String(), stderr: r.stderr.String(), status: status}
}

func TestPlainCampaignsAtOnce(t *testing.T) {
	t.Parallel()
	var running []*process
	for range 2 {
		w := newWorkspaceOnAnyHost(t, currentUser())
		running = append(running, w.startCommand(t, w.confined(t, "run", "--fault", "kill_primary_mid_write", "--cycles", "2", "--parallel", "2")))
	}
	for _, p := range running {
		r := p.result(t)
		r.wantStatus(t, 0)
		wantNoResidue(t, r.workspace)
		if lab := r.summary(t).Lab; lab != "plain" {
			t.Errorf("the summary names the lab %q", lab)
		}
		if !strings.Contains(r.stderr, "using the plain lab") || !strings.Contains(r.stdout, "Not tested in the plain lab") {
			t.Errorf("the output does not name the lab:\n%s%s", r.stderr, r.stdout)
		}
		if f := finding(t, r.records(t)[0], "crash_durability"); !strings.HasPrefix(f.Reason, "not tested") {
			t.Errorf("crash_durability without isolation: %+v", f)
		}
	}
}

func TestPlainRefusals(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"run --fault partition":              "needs a sandbox",
		"run --fault power_cut(silent=true)": "power_cut",
		"run --fault kill --lab sandbox":     "E_NO_SANDBOX",
		"run --fault kill --workers 1":       "E_NO_SANDBOX",
		"run --fault kill --system postgres": "without a password",
		"bench ai-memory --lab sandbox":      "E_NO_SANDBOX",
	} {
		w := newWorkspaceOnAnyHost(t, currentUser())
		r := w.runCommand(t, w.confined(t, strings.Fields(args)...))
		r.wantStatus(t, 4)
		r.wantOneError(t, want)
	}
}

func TestPlainDescribedServiceSmoke(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	for name, c := range map[string]struct {
		arguments string
		status    int
		want      string
	}{
		"own port":        {"127.0.0.1 {{.Port}} daemon", 0, "using the plain lab"},
		"own address":     {fmt.Sprint("{{.Host}} ", port, " none"), 0, "using the plain lab"},
		"ignored address": {fmt.Sprint("127.0.0.1 ", port, " {{.Host}}"), 4, "cannot share the network"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newPlainStore(t, port, c.arguments)
			// Its rows are outside the folders of the nodes, where no control can take them.
			w.writeText(t, "store.yaml", string(fileContent(t, filepath.Join(w.dir, "store.yaml")))+"guarantees: {durable: false}\n")
			r := w.runCommand(t, w.confined(t, "check-system", "store.yaml"))
			r.wantStatus(t, c.status)
			if !strings.Contains(r.stderr, c.want) {
				t.Errorf("stderr lacks %q:\n%s", c.want, r.stderr)
			}
		})
	}
}

func TestPlainLabSparesTheServerThatTakesAPort(t *testing.T) {
	t.Parallel()
	w := newPlainStore(t, 8080, "127.0.0.1 {{.Port}} none")
	p := w.startCommand(t, w.confined(t, "run", "--system", "store.yaml", "--nodes", "1", "--fault", "kill(node=0,down=1m)", "--cycles", "1"))
	var address []byte
	await(t, "the node has listened", func() bool {
		address, _ = os.ReadFile(filepath.Join(w.dir, "address"))
		return len(address) > 0
	})
	var server net.Listener
	await(t, "the node is down", func() bool {
		server, _ = new(net.ListenConfig).Listen(t.Context(), "tcp", string(address))
		return server != nil
	})
	received := make(chan string, 1)
	go func() {
		var all strings.Builder
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			_, _ = io.Copy(&all, conn)
			conn.Close()
		}
		received <- all.String()
	}()
	r := p.result(t)
	server.Close()
	r.wantStatus(t, 4)
	r.wantOneError(t, "listens on "+string(address))
	if text := <-received; text != "" {
		t.Errorf("the other server has received %q", text)
	}
}

func TestPlainLabDoesNotBlameANodeForATakenPort(t *testing.T) {
	t.Parallel()
	server, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Addr().String())
	w := newPlainStore(t, 8080, "127.0.0.1 {{.Port}} "+port)
	r := w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--nodes", "1", "--fault", "kill", "--cycles", "1"))
	r.wantStatus(t, 4)
	r.wantOneError(t, "Address already in use")
	if strings.Contains(r.stdout, "FAIL") {
		t.Errorf("the service is blamed:\n%s", r.stdout)
	}
}

func TestPlainLabBlamesANodeThatHasSurvivedATakenPort(t *testing.T) {
	t.Parallel()
	w := newPlainStore(t, 8080, "127.0.0.1 {{.Port}} cannot_restart")
	r := w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--nodes", "1", "--fault", "kill", "--cycles", "1"))
	r.wantStatus(t, 1)
	r.wantOutput(t, "A node cannot restart")
}

func TestPlainSearchRunsOneClusterOfADescribedService(t *testing.T) {
	t.Parallel()
	w := newPlainStore(t, 8080, "127.0.0.1 {{.Port}} locks")
	r := w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--nodes", "1", "--cycles", "2", "--seed", "1"))
	records := r.records(t)
	if len(records) != 2 || slices.ContainsFunc(records, func(record metrics.Record) bool { return record.Verdict != metrics.Pass }) {
		t.Errorf("want 2 cycles that pass:\n%s%s", r.stderr, r.stdout)
	}
}

func TestPlainLabNeedsItsMarks(t *testing.T) {
	t.Parallel()
	w := newWorkspaceOnAnyHost(t, currentUser())
	cmd := w.command(t, currentUser(), "run", "--lab", "plain", "--fault", "kill")
	cmd.Args = append([]string{"prlimit", "--locks=1000"}, cmd.Args...)
	cmd.Path, cmd.Err = exec.LookPath("prlimit")
	r := w.runCommand(t, cmd)
	r.wantStatus(t, 4)
	r.wantOneError(t, "ulimit -Hx is 1000")
}

// TestPlainLabEndsWithChaosctl kills chaosctl or its process group while a daemon is paused.
func TestPlainLabEndsWithChaosctl(t *testing.T) {
	t.Parallel()
	for trial := range countFromEnv(t, "CHAOSCTL_E2E_KILLS", 2) {
		w := newPlainStore(t, 8080, "{{.Host}} {{.Port}} daemon")
		cmd := w.confined(t, "run", "--system", "store.yaml", "--fault", "pause(for=5m)", "--cycles", "1")
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		p := w.startCommand(t, cmd)
		await(t, "a node is paused", func() bool {
			return slices.ContainsFunc(w.processes(), func(pid int) bool {
				states, _ := procs.ThreadStates(pid)
				return slices.Contains(states, 'T')
			})
		})
		targets := []int{cmd.Process.Pid, -cmd.Process.Pid}
		if err := syscall.Kill(targets[trial%2], syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		p.wait(t)
		await(t, "no process is left", func() bool { return len(w.processes()) == 0 })
		wantNoResidue(t, w)
	}
}

func TestPlainReplayOfASandboxedCampaign(t *testing.T) {
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	w.run(t, u, "run", "--fault", "kill", "--cycles", "1", "--id", "x").wantStatus(t, 0)
	r := w.runCommand(t, w.confined(t, "replay", filepath.Join("runs", "x"), "--cycle", "1", "--output", "json"))
	r.wantStatus(t, 0)
	if w.summary(t).Lab != "sandbox" || !strings.Contains(r.stdout, `"plain"`) {
		t.Errorf("the campaign had the lab %q, and its replay printed:\n%s", w.summary(t).Lab, r.stdout)
	}
}
