package process

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhatTheNextProgramReplaces(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"server", "server.py", "lib.py", "python3", "db", "sh"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	// Commas separate the words of a command, and + the nodes.
	for _, test := range []struct{ program, next, commands, want string }{
		{"D/server", "/v2/s", "D/server,serve,D/server.conf", "/v2/s,serve,D/server.conf"},
		{"D/server", "/v2/s", "D/sh,-c,cd x && exec D/server --port 1", "D/sh,-c,cd x && exec /v2/s --port 1"},
		{"D/server", "/v 2/s", "D/sh,-c,D/server; true,D/server", "D/sh,-c,'/v 2/s'; true,/v 2/s"},
		{"D/server", "/v2/postgres", "/member,D,PATH=D:/bin", "/member,D,PATH=/v2:D:/bin"},
		{"D/server", "/v 2/s", "/wrapper,--exec=D/server", "/wrapper,--exec=/v 2/s"},
		{"D/server", "/v2/s", "D/db", "do not name"},
		{"", "/v2/s-1.2", "D/server,D/lib.py", "/v2/s-1.2,D/lib.py"},
		{"", "/v2/next.py", "D/python3,D/server.py", "D/python3,/v2/next.py"},
		{"", "/v2/server.py", "D/python3,D/server.py,D/lib.py", "D/python3,/v2/server.py,D/lib.py"},
		{"", "/v2/next.py", "D/python3,D/server.py,D/lib.py", "unclear"},
		{"", "/v2/server", "D/server+D/db", "/v2/server+D/db"},
		{"", "/v2/s", "D/server+D/db", "unclear"},
		{"", "/v2/s", "D/sh,-c,D/server", "unclear"},
	} {
		expand := strings.NewReplacer("D", dir).Replace
		texts := strings.Split(expand(test.commands), "+")
		n := len(texts)
		c := &commands{program: expand(test.program), next: test.next, words: make([][]string, n), replaced: make([]replacement, n), started: make([]bool, n)}
		start := func() string {
			var started []string
			for node, text := range texts {
				words := strings.Split(text, ",")
				cmd := &exec.Cmd{Path: words[0], Args: words}
				c.change(node, cmd)
				started = append(started, strings.Join(append([]string{cmd.Path}, cmd.Args[1:]...), ","))
			}
			return strings.Join(started, "+")
		}
		start()
		r, nodes, err := c.choose([]int{0, 1}[:n])
		for _, node := range nodes {
			c.replaced[node] = r
		}
		if got := start(); err == nil && got != expand(test.want) || err != nil && !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}
