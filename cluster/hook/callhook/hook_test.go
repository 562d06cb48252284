//go:build integration

package callhook_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/process/child"
	"chaosctl/faults/fault"
)

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch(append(tracer.Programs(), fault.FilterProgram()), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		syscall.Exit(status) // with the race detector, os.Exit takes a second
	}
	goleak.VerifyTestMain(m)
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func compile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "node")
	if out, err := exec.Command("gcc", "-O0", "-w", "-pthread", "-o", path, "testdata/node.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return path
}

// node is a run of testdata/node.c, whose directory has the file state7.
type node struct {
	*callhook.Node
	t      *testing.T
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    io.Reader
	errors *strings.Builder
}

func start(t *testing.T, program string, prepare func(*callhook.Node)) node {
	t.Helper()
	n := node{t: t, cmd: exec.Command(program), errors: &strings.Builder{}}
	n.cmd.Dir = t.TempDir()
	n.cmd.Stderr = n.errors
	must(t, os.WriteFile(filepath.Join(n.cmd.Dir, "state7"), []byte("old"), 0o600))
	must(t, os.Mkdir(filepath.Join(n.cmd.Dir, "folder"), 0o700))
	hooks, _ := callhook.Builder(func(step func(context.Context) error) { t.Cleanup(func() { step(context.Background()) }) })()
	n.Node = hooks.Node(0, n.cmd.Dir, func(func(*exec.Cmd) error) {})
	prepare(n.Node)
	must(t, n.Wrap(n.cmd))
	n.in, _ = n.cmd.StdinPipe()
	n.out, _ = n.cmd.StdoutPipe()
	must(t, n.cmd.Start())
	t.Cleanup(n.kill)
	n.do(".")
	return n
}

func (n node) kill() {
	n.cmd.Process.Kill()
	n.cmd.Wait()
}

func (n node) do(command string) {
	n.t.Helper()
	fmt.Fprint(n.in, command)
	_, err := n.out.Read(make([]byte, 1))
	must(n.t, err)
}

func (n node) wantNormalEnd() {
	n.t.Helper()
	n.in.Close()
	if n.cmd.Wait(); n.cmd.ProcessState.ExitCode() != 7 {
		n.t.Errorf("the program ended with %v", n.cmd.ProcessState)
	}
}

func (n node) content(name string) string {
	content, err := os.ReadFile(filepath.Join(n.cmd.Dir, name))
	if err != nil {
		return "missing"
	}
	return string(content)
}

// watcher starts a node, and watches it with a task.
type watcher func(t *testing.T, task tracer.Task) (node, callhook.Watch)

// withBothMeans runs a test with the filter, and with the tracer to which a node without one falls back.
func withBothMeans(t *testing.T, test func(*testing.T, watcher)) {
	t.Helper()
	program := compile(t)
	for name, isTraced := range map[string]bool{"filter": false, "tracer": true} {
		t.Run(name, func(t *testing.T) {
			test(t, func(t *testing.T, task tracer.Task) (node, callhook.Watch) {
				t.Helper()
				n := start(t, program, func(hook *callhook.Node) {
					if !isTraced {
						hook.Include(callhook.Needs(task)...)
					}
				})
				task.Processes = tracer.Identify([]int{n.cmd.Process.Pid})
				task.Dir = n.cmd.Dir
				w, err := n.Watch(task)
				must(t, err)
				t.Cleanup(func() { must(t, w.Close()) })
				if e := <-w.Events; !e.Armed || w.IsTraced != isTraced {
					t.Fatalf("got %+v, traced: %v", e, w.IsTraced)
				}
				return n, w
			})
		})
	}
}

func at(call, pattern string) tracer.Task {
	return tracer.Task{Query: filecall.Query{Calls: []string{call}, Files: filecall.Files{Pattern: pattern}}}
}

func awaitHit(t *testing.T, w callhook.Watch) tracer.Hit {
	t.Helper()
	e := <-w.Events
	if e.Hit == nil {
		t.Fatalf("got %+v, want a hit", e)
	}
	return *e.Hit
}

func TestKillAtACallPreventsIt(t *testing.T) {
	withBothMeans(t, func(t *testing.T, watch watcher) {
		for _, test := range []struct {
			call, pattern string
			skip          int
			file, left    string
		}{
			{filecall.Truncate, "*", 0, "a.tmp", "a.tmp"},
			{filecall.Sync, "*", 1, "b.db", "b.db"},
			{filecall.Sync, "*.db", 0, "b.db", "b.db"},
			{filecall.Rename, "*.db", 0, "b.db", "a.tmp"},
			{filecall.Unlink, "*", 0, "b.db", "b.db"},
		} {
			task := at(test.call, test.pattern)
			task.Skip = test.skip
			n, w := watch(t, task)
			fmt.Fprint(n.in, "f")
			hit := awaitHit(t, w)
			n.kill()
			if n.content(test.left) == "missing" || hit.Call != test.call || hit.File != test.file {
				t.Errorf("%+v: got %+v", test, hit)
			}
		}
	})
}

func TestKillInARewriteLeavesItsSteps(t *testing.T) {
	withBothMeans(t, func(t *testing.T, watch watcher) {
		for _, test := range []struct {
			command, call string
			isAfter       bool
			left          string
		}{
			{"r", filecall.Open, false, "old"},
			{"r", filecall.Open, true, ""},
			{"r", filecall.Write, false, ""},
			{"r", filecall.Write, true, "a"},
			{"r", filecall.Send, true, "ab"},   // the first message follows a sync
			{"w", filecall.Write, true, "bld"}, // a failed call is no hit
		} {
			task := at(test.call, "*")
			task.HoldsAfter = test.isAfter
			task.StopsOthers = true
			n, w := watch(t, task)
			fmt.Fprint(n.in, test.command)
			awaitHit(t, w)
			n.kill()
			if left := n.content("state7"); left != test.left {
				t.Errorf("%+v: the file has %q", test, left)
			}
		}
	})
}

func TestStoppedThreadsGoOnAfterClose(t *testing.T) {
	withBothMeans(t, func(t *testing.T, watch watcher) {
		for _, isAfter := range []bool{false, true} {
			task := at(filecall.Write, "state7")
			task.HoldsAfter = isAfter
			task.StopsOthers = true
			n, w := watch(t, task)
			n.do("k")
			fmt.Fprint(n.in, "r")
			awaitHit(t, w)
			must(t, w.Close())
			n.wantNormalEnd()
			if left := n.content("state7"); left != "abc" {
				t.Errorf("the file has %q", left)
			}
		}
	})
}

func TestStepsAreReported(t *testing.T) {
	withBothMeans(t, func(t *testing.T, watch watcher) {
		n, w := watch(t, tracer.Task{Query: filecall.Query{ReportsSteps: true}})
		n.do("r")
		n.wantNormalEnd()
		got := map[string]int{}
		for e := range w.Until(t.Context()) {
			for _, step := range e.Steps {
				got[fmt.Sprint(step.Call, " ", step.File, " ", step.HasSent)] += step.Count
			}
		}
		want := map[string]int{"open state* false": 1, "write state* false": 1, "sync state* false": 1, "write state* true": 2, "send state* true": 1}
		if !maps.Equal(got, want) {
			t.Errorf("got %v", got)
		}
	})
}

func TestExactPatternSkipsOtherNames(t *testing.T) {
	withBothMeans(t, func(t *testing.T, watch watcher) {
		for pattern, wantsHit := range map[string]bool{"state*": true, "*": false} {
			task := at(filecall.Open, pattern)
			task.Files.IsExact = true
			task.ReportsSend = true
			n, w := watch(t, task)
			fmt.Fprint(n.in, "r")
			if e := <-w.Events; (e.Hit != nil) != wantsHit || e.Sent == wantsHit {
				t.Errorf("%s: got %+v", pattern, e)
			}
		}
	})
}

func TestExactPatternTakesTheOldNameOfARename(t *testing.T) {
	withBothMeans(t, func(t *testing.T, watch watcher) {
		task := at(filecall.Rename, "b.db")
		task.Calls = append(task.Calls, filecall.Unlink)
		task.Files.IsExact = true
		n, w := watch(t, task)
		fmt.Fprint(n.in, "f") // it renames a.tmp to b.db, and removes that
		if hit := awaitHit(t, w); hit.Call != filecall.Unlink {
			t.Errorf("got %+v", hit)
		}
	})
}

// The calls are: an open for reading, one that creates, the removal of a missing file, a read, a sync, a truncation, two writes, a
// rename, and the removal of a folder. ENOENT is 2, EIO 5, ENFILE 23, ENOSPC 28 and EROFS 30.
func TestRulesKeepToTheManualPages(t *testing.T) {
	program := compile(t)
	all := append(filecall.Changes(), filecall.Read)
	writes := []string{filecall.Write}
	for _, test := range []struct {
		rule          diskcalls.Rule
		results, left string
	}{
		{diskcalls.Rule{Calls: all, Errno: syscall.EIO}, "0/23 0/30 0/2 0/5 0/5 0/5 0/5 0/5 0/30 0/30", "old"},
		{diskcalls.Rule{Calls: all, Errno: syscall.ENOSPC}, "0/0 0/28 0/2 0/0 0/28 0/0 0/28 0/28 0/28 0/0", "old"},
		{diskcalls.Rule{Calls: writes, Errno: syscall.ENOSPC, IsShort: true}, "0/0 0/0 0/2 0/0 0/0 0/0 3/0 0/28 0/0 0/0", "oldabc"},
		{diskcalls.Rule{Calls: writes, Errno: syscall.EIO, IsShort: true, Count: 1}, "0/0 0/0 0/2 0/0 0/0 0/0 3/0 2/0 0/0 0/0", "oldabcgh"},
	} {
		n := start(t, program, func(hook *callhook.Node) { hook.Require(func() diskcalls.Drive { return nil }, test.rule.Needs()...) })
		test.rule.First = 1
		test.rule.Files.Pattern = filecall.AnyFile
		rule := n.Apply(test.rule)
		n.do("e")
		must(t, rule.Remove().Err)
		n.wantNormalEnd()
		left := strings.ReplaceAll(n.content("state7")+n.content("state8"), "missing", "")
		if results := strings.TrimSpace(n.errors.String()); results != test.results || left != test.left {
			t.Errorf("%+v: got %q, and the file has %q", test.rule, results, left)
		}
	}
}
