//go:build e2e

package e2e_test

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/creack/pty"

	"chaosctl/test/support/needs"
)

func withOwnTests(t *testing.T, w workspace) workspace {
	t.Helper()
	for _, dir := range []string{"../../../examples/own-tests", "testdata/up"} {
		if err := os.CopyFS(w.dir, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"redis.yaml", "postgres.yaml"} { // for a busy machine
		text := string(fileContent(t, filepath.Join(w.dir, name)))
		w.writeText(t, name, strings.Replace(text, "    system:", "    ready_timeout: 2m\n    system:", 1))
	}
	return w
}

func upRedis(args ...string) []string {
	return append([]string{"up", "--system", "redis.yaml"}, args...)
}

func wantPrinted(t *testing.T, r result, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(r.stdout+r.stderr, text) {
			t.Errorf("the output lacks %q:\n%s%s", text, r.stdout, r.stderr)
		}
	}
}

func TestUpLosesTheResponseToACommit(t *testing.T) {
	t.Parallel()
	u := slices.Max(users())
	w := withOwnTests(t, newWorkspace(t, u))
	args := strings.Fields("up --system postgres.yaml -- pytest -v --keep-duplicates" + strings.Repeat(" test_deposit.py", 20))
	r := w.run(t, u, args...)
	r.wantStatus(t, 1)
	for _, outcome := range []string{"[blind] FAILED", "E       assert 200 == 100", "[idempotent] PASSED"} {
		if count := strings.Count(r.stdout, outcome); count != 20 {
			t.Errorf("%d times %q, want 20:\n%s", count, outcome, r.stdout)
		}
	}
}

func TestUpCutsPower(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u := slices.Max(users())
	w := withOwnTests(t, newWorkspace(t, u))
	for command, loss := range map[string]string{"pytest test_power_cut.py": "assert None == b'paid'", "node --test power-cut.test.mjs": "'paid'"} {
		w.run(t, u, upRedis(strings.Fields("-- "+command)...)...).wantStatus(t, 0)
		r := w.run(t, u, upRedis(strings.Fields("--set sync=no -- "+command)...)...)
		r.wantStatus(t, 1)
		wantPrinted(t, r, loss)
	}
}

func TestUpNoticesDataThatAPowerCutMisses(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, u := range users() {
		w := withOwnTests(t, newWorkspace(t, u))
		for sync, status := range map[string]int{"always": 0, "no": 1} {
			w.writeText(t, "redis.yaml", fmt.Sprintf(`roles:
  db:
    command: redis-server --protected-mode no --appendonly yes --appendfsync %s --appenddirname %[1]s --dir {{.Folder}} --logfile log
    port: 6379
    ready: {command: "redis-cli -e -h {{.Host}} PING"}
    ready_timeout: 2m
`, sync))
			r := w.run(t, u, upRedis("--", "pytest", "test_power_cut.py")...)
			r.wantStatus(t, status)
			if status != 0 {
				wantPrinted(t, r, "where no power cut reaches")
			}
		}
	}
}

func TestUpFaults(t *testing.T) {
	t.Parallel()
	for _, u := range users() {
		t.Run(u.String(), func(t *testing.T) {
			t.Parallel()
			withOwnTests(t, newWorkspace(t, u)).run(t, u, upRedis("--", "pytest", "test_faults.py")...).wantStatus(t, 0)
		})
	}
}

func TestUpWithoutNamespaces(t *testing.T) {
	t.Parallel()
	w := withOwnTests(t, newWorkspaceOnAnyHost(t, currentUser()))
	const script = `chaosctl inject partition; echo "partition: $?"; chaosctl inject pause --for 10ms && pytest test_power_cut.py`
	r := w.runCommand(t, w.confined(t, upRedis("--set", "sync=no", "--", "sh", "-c", script)...))
	r.wantStatus(t, 1)
	wantPrinted(t, r, "using the plain lab", "it needs a sandbox", "partition: 4", "pause was held on db/node0", "assert None == b'paid'")
}

func TestUpLeavesNothing(t *testing.T) {
	t.Parallel()
	const script = `setsid sleep 600 & redis-cli -u redis://$CHAOS_ADDRESS INCR visits && curl -fsS -d pause $CHAOS_URL/faults && : >paused
		until [ -e end ]; do sleep 0.05; done; kill -9 $$`
	for _, lab := range []string{"sandbox", "plain"} {
		t.Run(lab, func(t *testing.T) {
			t.Parallel()
			u := slices.Max(users())
			var running []*process
			for range 3 {
				p := withOwnTests(t, newWorkspace(t, u)).start(t, u, upRedis("--lab", lab, "--", "sh", "-c", script)...)
				await(t, "the node is paused", func() bool { return syscall.Access(filepath.Join(p.dir, "paused"), 0) == nil })
				running = append(running, p)
			}
			running[0].writeText(t, "end", "")
			running[1].signal(t, syscall.SIGTERM)
			running[2].signal(t, syscall.SIGKILL)
			for i, status := range []int{137, 143, -1} {
				r := running[i].result(t)
				r.wantStatus(t, status)
				if !strings.HasPrefix(r.stdout, "1\n") {
					t.Errorf("the clusters have met: %s", r.stdout)
				}
				await(t, "all processes have ended", func() bool { return len(r.processes()) == 0 })
				wantNoResidue(t, r.workspace)
			}
		})
	}
}

func TestUpWithAComposeFile(t *testing.T) {
	t.Parallel()
	u := slices.Max(users())
	w := imageWorkspace(t, u)
	replacer := strings.NewReplacer("$$ANTITHESIS_SDK_LOCAL_OUTPUT", "/dev/null", "expose: [80]", `ports: ["18080:80"]`,
		"[grep -q mine", "[grep -q CERTIFICATE $$SSL_CERT_FILE && grep -q mine") // a container trusts the test authority
	w.writeText(t, "compose.yaml", replacer.Replace(composeOfStore))
	w.writeText(t, ".env", "PASSWORD=swordfish\nAPI_TOKEN=token\n")
	// The reset runs the job again, which must not take the command for one of its processes.
	const script = `curl -fsS -X POST $CHAOS_URL/reset && curl -fsS -X PUT -d kept http://store/keys/k &&
		chaosctl inject 'http_error(node=store,percent=100)' -- curl -s -w 'status %{http_code}\n' localhost:18080/keys &&
		chaosctl inject 'kill(node=store)' -- true && curl -fsS http://store/keys && id -u`
	r := w.run(t, u, "up", "--system", "compose.yaml", "--logs", "logs", "--", "sh", "-c", script)
	r.wantStatus(t, 0)
	wantPrinted(t, r, "status 503", "kept", fmt.Sprintln(int(u)))
	if _, err := os.Stat(filepath.Join(w.dir, "logs/cluster-2/job-seed.log")); err != nil {
		t.Error(err)
	}
}

func TestUpShell(t *testing.T) {
	t.Parallel()
	w := withOwnTests(t, newWorkspace(t, currentUser()))
	cmd := w.command(t, currentUser(), upRedis()...)
	cmd.Env = append(cmd.Env, "SHELL=/bin/sh")
	terminal, err := pty.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	screen, err := os.Create(filepath.Join(w.dir, "screen"))
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	go io.Copy(screen, terminal)
	enter := func(keys, pattern string) (found string) {
		t.Helper()
		terminal.WriteString(keys)
		await(t, "the terminal shows "+pattern, func() bool {
			found = regexp.MustCompile(pattern).FindString(string(fileContent(t, screen.Name())))
			return found != ""
		})
		return strings.TrimSpace(found)
	}
	ping := []string{"redis-cli", "-u", "redis://" + enter("", `127\.0\.0\.1:\d+\s`), "PING"}
	responds := func(words ...string) bool {
		out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
		t.Logf("%v: %q, %v", words, out, err)
		return string(out) == "PONG\n"
	}

	for range 3 { // the kernel lists such sockets beside that of the client
		idle, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
		if err == nil {
			t.Cleanup(func() { syscall.Close(idle) })
			err = syscall.Bind(idle, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	enter("", `[#$] $`)
	enter("chaosctl inject kill\r", "Holding kill on db/node0 until Ctrl-C")
	if responds(ping...) {
		t.Error("the killed node responds")
	}
	enter("\x03", "kill was held")
	if !responds(ping...) {
		t.Errorf("the host does not reach the node after Ctrl-C:\n%s", fileContent(t, screen.Name()))
	}
	if len(users()) > 1 && responds(append([]string{"setpriv", fmt.Sprint("--reuid=", nobody)}, ping...)...) {
		t.Error("another user reaches the node")
	}
	terminal.WriteString("exit 7\r")
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 7 {
		t.Errorf("got %v, want the status of the shell", err)
	}
	wantNoResidue(t, w)
}
