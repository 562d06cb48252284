package assertions

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/metrics/history"
)

type fakeNode struct {
	lab.Node
	dir string
}

func (n fakeNode) Config() cluster.NodeConfig               { return cluster.NodeConfig{Dir: n.dir} }
func (fakeNode) WrapCommand(func(*exec.Cmd) error)          {}
func (fakeNode) Run(_ context.Context, cmd *exec.Cmd) error { return cmd.Run() }

type fakeRemoteNode struct {
	fakeNode
	lab.Mirror
}

func line(kind, message string, hit, mustHit, condition bool) string {
	return fmt.Sprintf(`{"antithesis_assert":{"assert_type":%q,"message":%q,"hit":%t,"must_hit":%t,"condition":%t}}`+"\n", kind, message, hit, mustHit, condition)
}

func failure(message string) string { return line("always", message, true, true, false) }

func TestKinds(t *testing.T) {
	var p parser
	fmt.Fprint(&p, failure(cgoAssertion), "noise\n", `{"event":"antithesis_assert"}`+"\n",
		line("always", "declared", false, true, false), line("reachability", "declared", false, false, false),
		failure("a"), line("always", "a", true, true, true), line("sometimes", "s", true, true, false),
		line("reachability", "r", true, true, true), line("reachability", "u", true, false, false))
	want := []history.Assertion{
		{Kind: "Always", Message: "declared"}, {Kind: "Unreachable", Message: "declared"}, {Kind: "Always", Message: "a", Held: true, Broken: true},
		{Kind: "Sometimes", Message: "s"}, {Kind: "Reachable", Message: "r", Held: true}, {Kind: "Unreachable", Message: "u", Broken: true},
	}
	if !slices.Equal(p.result.Reported, want) || p.result.Error != "" {
		t.Errorf("got %#v", p.result)
	}
}

func TestBadLinesHideNoFailure(t *testing.T) {
	var many strings.Builder
	for i := range 2 * maxAssertions {
		many.WriteString(line("always", fmt.Sprint(i), true, true, true))
	}
	for want, text := range map[string]string{
		"longer than 1 MiB": failure(strings.Repeat("x", maxLine)), "malformed": `{"antithesis_assert":` + "\n",
		"assert_type": line("often", "x", true, true, true), "": many.String(),
	} {
		var p parser
		fmt.Fprint(&p, text, failure("last"))
		if all := p.result.Reported; !strings.Contains(p.result.Error, want) || len(all) > maxAssertions+1 || !all[len(all)-1].Broken {
			t.Errorf("%d assertions and the error %q, want %q", len(all), p.result.Error, want)
		}
	}
}

func TestEachLineIsCollectedOnce(t *testing.T) {
	node := fakeNode{dir: filepath.Join(t.TempDir(), "node0")}
	for _, n := range []lab.Node{fakeRemoteNode{fakeNode: node}, node} {
		c := Watch([]lab.Node{n})
		start := func() string {
			var cmd exec.Cmd
			if err := c[0].direct(&cmd); err != nil {
				t.Fatal(err)
			}
			return strings.TrimPrefix(cmd.Env[len(cmd.Env)-1], variable+"=")
		}
		expect := func(want string) {
			t.Helper()
			got := ""
			for _, reported := range c.Collect(t.Context(), nil) {
				for _, a := range reported.Reported {
					got += a.Message
				}
				got += reported.Error
			}
			if got != want {
				t.Errorf("%T: got %q, want %q", n, got, want)
			}
		}
		first := start()
		expect("")
		os.WriteFile(first, []byte(failure("a")+failure("b")[:30]), 0o600)
		expect("a")
		os.WriteFile(first, []byte(failure("a")+failure("b")+failure("killed")[:30]), 0o600)
		os.WriteFile(start(), []byte(failure("c")), 0o600)
		expect("bc")
		expect("")
		os.WriteFile(first, []byte(failure("d")), 0o600)
		expect("d")
		os.Truncate(first, 2*maxOutput)
		expect("its SDK wrote more than 64 MiB in one cycle: send fewer events")
		c.Discard(t.Context())
	}
}
