package cli_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"chaosctl/server/cli"
)

// TestShell runs all commands of the shell by all their names.
func TestShell(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.importMemories(t,
		map[string]any{"id": "aaaa-1", "title": "first", "priority": 9}, map[string]any{"id": "aaaa-2", "title": "second", "namespace": "m"},
		map[string]any{"id": "bbbb-1", "title": "third", "namespace": "m", "priority": 1},
	)
	d.run(t, "link", "aaaa-1", "aaaa-2")
	const (
		first  = "[long/aaaa-1] first (p=9, ns=n, * ago)\n"
		second = "[long/aaaa-2] second (p=5, ns=m, * ago)\n"
		third  = "[long/bbbb-1] third (p=1, ns=m, * ago)\n"
	)
	ends := []string{"quit\nls", "exit", "q", ""}
	for i, test := range []struct{ lines, out, err string }{ // out is a pattern for matches
		{"list", first + second + third + "\n3 memory(ies)\n", ""},
		{"ls m", second + third + "\n2 memory(ies)\n", ""},
		{" ls\tm ", second + third + "\n2 memory(ies)\n", ""},
		{"ls nowhere", "", "no memories stored\n"},
		{"search second", second + "\n1 result(s)\n", ""},
		{"s no such words", "", "no results for: no such words\n"},
		{"recall first", "[long/aaaa-1] first * score=* (ns=n, *\n  c\n\n1 memory(ies) recalled [keyword]\n", ""},
		{"r zzzz", "", "no memories found for: zzzz\n"},
		{"get aaaa-1", "{\n*\"title\": \"first\"*\n}\n\nlinks:\n  aaaa-1 --[related_to]--> aaaa-2\n", ""},
		{"get bbbb", "", "error: not found: bbbb\n"},
		{"get BBBB-1", "", "error: not found: BBBB-1\n"},
		{"get aaaa", "", "error: not found: aaaa\n"},
		{"delete aaaa", "", "error: not found: aaaa\n"},
		{"stats", "total memories: 3\n*\nby namespace:\n  m: 2\n  n: 1\n", ""},
		{"ns", "  m: 2 memories\n  n: 1 memories\n", ""},
		{"namespaces", "  m: 2 memories\n  n: 1 memories\n", ""},
		{"", "", ""},
		{"h", "recall CONTEXT*quit *", ""},
		{"help", "recall CONTEXT*quit *", ""},
		{"bogus x", "", "error: unknown command: bogus (try help)\n"},
		{"get", "", "error: missing ID (try help)\n"},
		{"rm", "", "error: missing ID (try help)\n"},
		{"r", "", "error: missing CONTEXT (try help)\n"},
		{"s ", "", "error: missing QUERY (try help)\n"},
		{"list \xff", "", "error: the line is not valid UTF-8\n"},
		{"list " + strings.Repeat("x", 1<<20), "", "error: the line is longer than 1 MiB\n"},
		{"ls " + strings.Repeat("x", 1<<20-5), "", "no memories stored\n"},
		{"rm bbbb-1", "deleted: bbbb-1\n", ""},
		{"del aaaa-2\ndelete aaaa-1", "deleted: aaaa-2\ndeleted: aaaa-1\n", ""},
		{"ns", "", "no namespaces\n"},
	} {
		name := test.lines[:min(20, len(test.lines))]
		got := d.runWithInput(t, test.lines+"\n"+ends[i%len(ends)], "shell")
		if got.exit != 0 || !matches(test.out+"goodbye\n", got.out) {
			t.Errorf("%q: exit %d, stdout %q, want %q", name, got.exit, got.out, test.out)
		}
		if d := cmp.Diff(test.err, strings.ReplaceAll(got.err, "memory> ", "")); d != "" {
			t.Errorf("%q on stderr (-want +got):\n%s", name, d)
		}
	}
}

// TestShellPrompt checks that the prompt is on stderr.
func TestShellPrompt(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	if got, want := d.runWithInput(t, "\n\nq\n", "shell"), (result{0, "goodbye\n", "memory> memory> memory> "}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	d.expectError(t, 2, "error: unexpected argument 'x' found", "shell", "x")
	d.expectError(t, 1, "Error: failed to open database", "--db", "no/folder/x.db", "shell")
}

// TestShellJSON compares the output of the shell with that of the commands.
func TestShellJSON(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.store(t, "one")
	for _, args := range [][]string{{"list"}, {"search", "one"}, {"namespaces"}} {
		want := d.run(t, append(args, "--json")...).out
		if got := d.runWithInput(t, strings.Join(args, " "), "shell", "--json"); got.out != want+"goodbye\n" {
			t.Errorf("%v: %q, want %q", args, got.out, want)
		}
	}
}

// TestShellInterrupted sends a signal while the shell waits for a line.
func TestShellInterrupted(t *testing.T) {
	t.Parallel()
	for _, signal := range []os.Signal{os.Interrupt, syscall.SIGTERM} {
		cmd := command(t, t.TempDir(), "shell")
		stdin, err := cmd.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		var stdout bytes.Buffer
		stderr := &output{}
		cmd.Stdout, cmd.Stderr = &stdout, stderr
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		stderr.waitFor(t, "memory> ")
		cmd.Process.Signal(signal)
		if exit := exitStatus(t, cmd.Wait()); exit != 0 || stdout.String() != "goodbye\n" {
			t.Errorf("%v: exit %d, stdout %q", signal, exit, stdout.String())
		}
		stdin.Close()
	}
}

// waitFor waits until the output contains a text.
func (o *output) waitFor(t *testing.T, text string) {
	t.Helper()
	limit := time.After(time.Minute)
	for !strings.Contains(o.String(), text) {
		select {
		case <-limit:
			t.Fatalf("no %q in %q", text, o)
		case <-time.After(time.Millisecond):
		}
	}
}

// TestShellOnTerminal checks that there is a history, and that the shell restores the terminal however it ends.
func TestShellOnTerminal(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(keys io.Writer, p *os.Process){
		"quit":   func(keys io.Writer, _ *os.Process) { io.WriteString(keys, "quit\r") },
		"ctrl-c": func(keys io.Writer, _ *os.Process) { io.WriteString(keys, "half\x03") },
		"ctrl-d": func(keys io.Writer, _ *os.Process) { io.WriteString(keys, "\x04") },
		"signal": func(_ io.Writer, p *os.Process) { p.Signal(syscall.SIGTERM) },
	} {
		keys, terminal := openTerminal(t)
		before, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
		if err != nil {
			t.Fatal(err)
		}
		cmd := command(t, t.TempDir(), "shell")
		cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, terminal
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		screen := &output{}
		copied := make(chan struct{})
		go func() {
			defer close(copied)
			io.Copy(screen, keys) // until both ends are closed
		}()
		screen.waitFor(t, "memory> ")
		io.WriteString(keys, "ls\r")
		screen.waitFor(t, "no memories stored\r\nmemory> ")
		io.WriteString(keys, "\x1b[A\r")
		screen.waitFor(t, "no memories stored\r\nmemory> ls\r\nno memories stored\r\nmemory> ")
		leave(keys, cmd.Process)
		if exit := exitStatus(t, cmd.Wait()); exit != 0 {
			t.Errorf("%s: exit status %d", name, exit)
		}
		screen.waitFor(t, "goodbye\r\n")
		after, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
		if d := cmp.Diff(before, after); err != nil || d != "" {
			t.Errorf("%s: %v (-before +after):\n%s", name, err, d)
		}
		terminal.Close()
		keys.Close()
		<-copied
	}
}

// openTerminal returns both ends of a pseudoterminal.
func openTerminal(t *testing.T) (keys, terminal *os.File) {
	t.Helper()
	keys, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := keys.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	number := 0
	var ioctlErr error
	err = raw.Control(func(fd uintptr) {
		if ioctlErr = unix.IoctlSetPointerInt(int(fd), unix.TIOCSPTLCK, 0); ioctlErr == nil {
			number, ioctlErr = unix.IoctlGetInt(int(fd), unix.TIOCGPTN)
		}
	})
	if err != nil || ioctlErr != nil {
		t.Fatal(err, ioctlErr)
	}
	if terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	return keys, terminal
}

// FuzzShell checks that the shell exits with 0 on any input, and that errors do not mention the database engine.
func FuzzShell(f *testing.F) {
	for _, seed := range []string{
		"", "ls\n", "r one\nquit\n", "get x\nrm x\n", "s \"a OR b*\n", "list \x00\n\xff\n", "recall (((\nns\nstats\n", "\n\n\t q", "s -\ns :\ns *\n", "help\r\nls\r\n",
	} {
		f.Add(seed)
	}
	home := f.TempDir()
	f.Setenv("HOME", home)
	f.Setenv("AI_MEMORY_NO_CONFIG", "1")
	db := filepath.Join(home, "m.db")
	for _, title := range []string{"one", "two words", "drei Wörter mehr"} {
		if exit := cli.Main(context.Background(), []string{"ai-memory", "--db", db, "store", "-T", title, "-c", "c", "-n", "n"}, strings.NewReader(""), io.Discard, os.Stderr); exit != 0 {
			f.Fatalf("exit status %d", exit)
		}
	}
	f.Fuzz(func(t *testing.T, lines string) {
		var out, stderr bytes.Buffer
		exit := cli.Main(t.Context(), []string{"ai-memory", "--db", db, "shell"}, strings.NewReader(lines), &out, &stderr)
		if exit != 0 || !strings.HasSuffix(out.String(), "goodbye\n") {
			t.Errorf("exit status %d, stdout %q, stderr %q", exit, out.String(), stderr.String())
		}
		for _, bad := range []string{"SQL", "sqlite", "fts5", "panic"} {
			if strings.Contains(stderr.String(), bad) && !strings.Contains(lines, bad) {
				t.Errorf("stderr %q", stderr.String())
			}
		}
	})
}
