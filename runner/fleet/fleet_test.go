package fleet

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/internal/files/filetree"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestResolve(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ url, password, want string }{
		{"nats://127.0.0.1:4222", "", "nats://127.0.0.1:4222 tls=false   "},
		{"nats://ci:hush,hush@localhost:1, nats://[::1]:2", "", "nats://ci@localhost:1,nats://ci@[::1]:2 tls=false ci hush,hush "},
		{"nats://hush@engine.example", "", "nats://engine.example tls=true   hush"},
		{"tls://ci@127.0.0.1", "hush", "tls://ci@127.0.0.1 tls=true ci hush "},
		{"nats://127.0.0.1,nats://engine.example", "", "error: needs TLS and credentials"},
		{"nats://127.0.0.1", "hush", "error: needs a user name"},
		{"nats://ci:hush/hush@127.0.0.1", "", "error: must be a URL"},
		{"nats://ci:1#hush@127.0.0.1", "", "error: must be a URL"},
		{"ci:hush@127.0.0.1:4222", "", "error: must be a URL"},
		{"http://ci:hush@127.0.0.1", "", "error: must be a URL"},
	} {
		e, err := Access{URL: test.url}.Resolve(func(name string) string { return map[string]string{PasswordVariable: test.password}[name] })
		if want, isError := strings.CutPrefix(test.want, "error: "); isError {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush") {
				t.Errorf("%s: %v, want %q without the password", test.url, err, want)
			}
		} else if got := fmt.Sprintf("%s tls=%v %s %s %s", e.URL, e.UseTLS, e.User, e.Password, e.Token); err != nil || got != want {
			t.Errorf("%s: %q, %v, want %q", test.url, got, err, want)
		}
	}
}

func TestPlainConnectionsStayOnLoopback(t *testing.T) {
	t.Parallel()
	if _, err := new(dialer).Dial("no-such-network", "192.0.2.1:4222"); err == nil || !strings.Contains(err.Error(), "needs TLS") {
		t.Errorf("got %v", err)
	}
}

func TestAFolderTravels(t *testing.T) {
	t.Parallel()
	base := t.TempDir()
	from, to := filepath.Join(base, "from"), filepath.Join(base, "to")
	var errs []error
	for _, name := range []string{"run.sh", "lib/a.py", ".env", ".git/config", ".venv/.cfg", "runs/1/chaos-report.jsonl", "../built"} {
		path := filepath.Join(from, name)
		errs = append(errs, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(name), 0o700))
	}
	for name, target := range map[string]string{"inside": "lib/a.py", "installed": "/bin/sh", "outside": "../built"} {
		errs = append(errs, os.Symlink(target, filepath.Join(from, name)))
	}
	f := file{Path: from, IsFolder: true}
	var archive bytes.Buffer
	if err := errors.Join(append(errs, f.list("command: .venv/bin/python {{.env}}"), f.pack(&archive), f.unpack(&archive, to))...); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	err := fs.WalkDir(os.DirFS(to), ".", func(name string, e fs.DirEntry, err error) error {
		if info, _ := e.Info(); info.Mode() == 0o700 {
			text, _ := os.ReadFile(filepath.Join(to, name))
			got[name] = string(text)
		} else if !e.IsDir() {
			got[name], _ = os.Readlink(filepath.Join(to, name))
		}
		return err
	})
	want := map[string]string{"run.sh": "run.sh", "lib/a.py": "lib/a.py", ".venv/.cfg": ".venv/.cfg", "inside": "lib/a.py", "installed": "/bin/sh", "outside": "../built"}
	if info, _ := os.Lstat(filepath.Join(to, "outside")); err != nil || !maps.Equal(got, want) || !info.Mode().IsRegular() {
		t.Errorf("%q, %v, want %q", got, err, want)
	}
	if err := os.Truncate(filepath.Join(from, "run.sh"), maxFolderBytes); err != nil {
		t.Fatal(err)
	}
	if err := f.list(""); !errors.Is(err, filetree.ErrTooLarge) {
		t.Error("a folder above the limit is accepted")
	}
}

func TestAnArchiveStaysInItsFolder(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"../escaped", "up/escaped"} {
		var archive bytes.Buffer
		w, dir := tar.NewWriter(&archive), t.TempDir()
		if err := errors.Join(w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "up", Linkname: ".."}), w.WriteHeader(&tar.Header{Name: name}), w.Close()); err != nil {
			t.Fatal(err)
		}
		err := file{IsFolder: true}.unpack(&archive, filepath.Join(dir, "to"))
		if _, statErr := os.Stat(filepath.Join(dir, "escaped")); err == nil || statErr == nil {
			t.Errorf("%s: %v, %v", name, err, statErr)
		}
	}
}

func TestAWorkerRemovesTheFoldersOfKilledOnes(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	var folders []*workFolder
	for i := range 3 {
		f, err := newWorkFolder(parent)
		if err != nil {
			t.Fatal(err)
		}
		if folders = append(folders, f); i == 1 {
			_ = f.lock.Unlock()
		}
	}
	for i, f := range folders {
		if _, err := os.Stat(f.path); (err == nil) != (i != 1) {
			t.Errorf("folder %d: %v", i, err)
		}
		_ = f.remove()
	}
}

// newTestLaunch returns a coordinator without an engine, which waits for the cycles 1 to 3 as job 1.
func newTestLaunch() (*Coordinator, *launch) {
	l := &launch{shard: runner.Shard{First: 1, Last: 3, Label: "kill"}, next: 1}
	return &Coordinator{session: "now", launches: map[int]*launch{1: l}, state: announcement{State: running}}, l
}

func TestResultsOfADuplicateShard(t *testing.T) {
	t.Parallel()
	c, l := newTestLaunch()
	send := func(session, host string, cycle int, verdict metrics.Verdict) {
		text, _ := json.Marshal(event.Event{Type: event.CycleFinished, Label: "../other", Cycle: cycle, Record: &metrics.Record{Cycle: cycle, Verdict: verdict}})
		c.pass(report{Session: session, Job: 1, Host: host, Event: text})
	}
	send("now", "a", 1, metrics.Pass)
	send("now", "b", 2, metrics.Pass)
	send("now", "a", 2, metrics.Pass)
	send("now", "c", 2, metrics.Fail)
	send("before", "d", 3, metrics.Pass)
	c.pass(report{Session: "now", Job: 1, Event: json.RawMessage(`{"type":"cycle_finished"}`)})
	c.pass(report{Session: "now", Job: 1, Host: "b"})
	send("now", "e", 3, metrics.Fail)
	var got []string
	for _, e := range slices.Concat(l.events, c.Late()) {
		got = append(got, fmt.Sprint(e.Record.Host, e.Cycle, e.Label))
	}
	if want := []string{"a1kill", "b2kill", "c2kill", "d3../other", "e3../other"}; !slices.Equal(got, want) || !l.hasEnded {
		t.Errorf("%q, ended: %v; want %q", got, l.hasEnded, want)
	}
}

func TestACycleThatKillsItsWorkersGetsARecord(t *testing.T) {
	t.Parallel()
	c, l := newTestLaunch()
	for delivery := range maxDeliveries + 1 {
		if l.hasEnded {
			t.Fatalf("given up after %d deliveries", delivery)
		}
		c.passLive(report{Session: "now", Job: 1, Host: "a"})
	}
	if !l.hasEnded || len(l.events) != 1 || l.events[0].Type != event.ShardDied {
		t.Errorf("ended: %v, with %+v", l.hasEnded, l.events)
	}
}

func TestOnlyLostJobsAreSubmittedAgain(t *testing.T) {
	t.Parallel()
	for position, want := range map[uint64]int{0: 0, 4: 1, 5: 0} {
		c, l := newTestLaunch()
		l.position, l.isLost = position, make(chan struct{}, 1)
		if c.resubmit(5); len(l.isLost) != want {
			t.Errorf("a job at %d is submitted %d times again, want %d", position, len(l.isLost), want)
		}
	}
}
