package describe_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe"
	"chaosctl/internal/files/filetree"
)

// withInit notes each run of init, which fails at its end while the file fail exists.
const withInit = `node:
  command: sleep 600
  ready: {command: "true"}
  init: sh -c 'echo run >>../runs && %s && test ! -e ../fail'
write: {request: "PUT /{{.Key}}"}
read: {request: "GET /{{.Key}}"}
`

func TestInitRunsAgainOnlyOnAnEmptiedFolder(t *testing.T) {
	t.Parallel()
	const seed, format = "true", "mkdir data"
	nothing := func(*cluster.Node) error { return nil }
	empty := func(n *cluster.Node) error { return filetree.Empty(n.Config().Dir) }
	wipe := func(n *cluster.Node) error {
		n.MarkEmptied()
		return empty(n)
	}
	interrupt := func(n *cluster.Node) error {
		fail := filepath.Join(n.Config().Dir, "../fail")
		if err := errors.Join(wipe(n), os.WriteFile(fail, nil, 0o600)); err != nil {
			return err
		}
		if n.Start(t.Context()) == nil {
			return errors.New("init did not fail")
		}
		return os.Remove(fail)
	}
	for name, test := range map[string]struct {
		init  string
		fault func(*cluster.Node) error
		want  int
	}{
		"a seed, and a kill":             {seed, nothing, 1},
		"a seed, and a power cut":        {seed, empty, 1},
		"a seed, and a lost disk":        {seed, wipe, 2},
		"files, and a kill":              {format, nothing, 1},
		"files, and a lost disk":         {format, wipe, 2},
		"files, and an undeclared wipe":  {format, empty, 2},
		"files, and an interrupted init": {format, interrupt, 3},
	} {
		t.Run(name, func(t *testing.T) {
			d, err := describe.Parse(fmt.Sprintf(withInit, test.init), ".")
			if err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			config := cluster.NodeConfig{Addresses: []string{"127.0.0.1"}, Dir: filepath.Join(dir, "node0")}
			c, err := cluster.New(adapterOf(d, time.Minute), plainRuntime{}, []cluster.NodeConfig{config}, cluster.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close(t.Context())
			if err := c.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			n := c.Nodes()[0]
			for _, fault := range []func(*cluster.Node) error{test.fault, nothing} {
				if err := errors.Join(n.Kill(t.Context()), fault(n), n.Start(t.Context())); err != nil {
					t.Fatal(err)
				}
			}
			if runs, _ := os.ReadFile(filepath.Join(dir, "runs")); strings.Count(string(runs), "run") != test.want {
				t.Errorf("init has noted %q, want %d runs", runs, test.want)
			}
		})
	}
}
