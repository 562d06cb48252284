package describe_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/test/support/freeport"
)

func TestCommandWords(t *testing.T) {
	t.Parallel()
	for command, want := range map[string][]string{
		`x {{ .Port }} "{{ .Name }} b"`:                  {"x", "8080", "node0 b"},
		`x {{range .Peers}}--join {{.}} {{end}}`:         {"x", "--join", "10.0.0.2:80", "--join", "10.0.0.3:80"},
		`x {{.Peers}} 'a | b' {{printf "a  b;%d" 1}}`:    {"x", "10.0.0.2:80,10.0.0.3:80", "a | b", "a  b;1"},
		`x {{if eq .Name "node0"}}--first{{end}} {{""}}`: {"x", "--first", ""},
	} {
		system, node := open(t, "node:\n  command: |\n    "+command+"\nwrite: {request: PUT /}\nread_all: {request: GET /}\n", "10.0.0.1")
		if cmd := system.Command(node); cmd.Err != nil && cmd.Path != "x" || !reflect.DeepEqual(cmd.Args, want) {
			t.Errorf("%s: words %q, want %q: %v", command, cmd.Args, want, cmd.Err)
		}
	}
}

// TestCommandValue reads what a command has printed to stdout, which is the value that another one got as one word.
func TestCommandValue(t *testing.T) {
	t.Parallel()
	const value = `a  "b" | $HOME 'c' \ {{.Key}}`
	file := filepath.Join(t.TempDir(), "value")
	system, node := open(t, `node: {command: x}
write: {command: "sh -c 'printf %s \"$1\" >`+file+`' sh {{.Value}}"}
read: {command: "sh -c 'echo warning >&2; cat `+file+`'"}
delete: {command: "sh -c 'echo no such key >&2; exit 1'", not_found: [no such key]}
`, "10.0.0.1")
	if r := system.Write(t.Context(), node, cluster.Write{Namespace: "space", Key: "key", Value: value}); r.Outcome != cluster.Acknowledged {
		t.Fatalf("%+v", r)
	}
	row, found, err := system.(cluster.RowReader).Read(t.Context(), node, "space.key")
	if err != nil || !found || row.Value != value {
		t.Errorf("value %q, want %q: %v", row.Value, value, err)
	}
	if r := system.Delete(t.Context(), node, cluster.Deletion{ID: "space.key"}); !r.NotFound || r.Body != "no such key" {
		t.Errorf("words in stderr: %+v", r)
	}
}

// hostRuntime runs nodes without a sandbox.
type hostRuntime struct{ address string }

func (hostRuntime) Start(_ context.Context, _ int, cmd *exec.Cmd) error { return cmd.Start() }
func (r hostRuntime) Address(int) string                                { return r.address }

// TestFormsClusterOnce uses a command that fails at first and then takes longer than other questions to a node. Later, the node loses
// its disk.
func TestFormsClusterOnce(t *testing.T) {
	t.Parallel()
	log := filepath.Join(t.TempDir(), "log")
	system, config := open(t, `node:
  command: `+os.Args[0]+" "+storeCommand+` {{.Address}} {{.Dir}} {{.Peers}}
  form_cluster: {command: "sh -c 'echo began >>`+log+`; test $(wc -l <`+log+`) -gt 1 || exit 1; sleep 1.2; echo formed >>`+log+`'"}
write: {request: PUT /}
read_all: {request: GET /}
`, "")
	runtime := hostRuntime{fmt.Sprint("127.0.0.1:", freeport.New(t))}
	config.Addresses = []string{runtime.address}
	nodes, err := cluster.New(system, runtime, []cluster.NodeConfig{config}, cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := nodes.Close(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	}()
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		err := errors.Join(nodes.Start(ctx), nodes.Nodes()[0].Kill(ctx), os.RemoveAll(config.Dir))
		cancel()
		if err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(log)
	if want := "began\nbegan\nformed\n"; err != nil || string(text) != want {
		t.Errorf("log %q, want %q: %v", text, want, err)
	}
}

func TestReadyNamesItsLimit(t *testing.T) {
	t.Parallel()
	system, node := open(t, "node: {command: x, ready: {command: sleep 60}}\nwrite: {request: PUT /}\nread_all: {request: GET /}\n", "10.0.0.1")
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	if err := system.Ready(ctx, node); err == nil || !strings.Contains(err.Error(), "no response within 1s") {
		t.Errorf("error %v, want one with the limit", err)
	}
}
