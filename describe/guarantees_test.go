package describe_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const withClient = "node: {command: ./server}\nclient: {command: python3 client.py, timeout: 30s}\n"

func describedKind(t *testing.T, text, folder string) system.Kind {
	t.Helper()
	d, err := describe.Parse(text, folder)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return d.Kind()
}

func TestDescriptionsHaveTheWordsOfTheFlag(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	defaults := history.Guarantees{Durable: true, Convergent: true, CatchesUp: true, Bounded: true, ManualFailover: true}
	for _, word := range guarantee.Words() {
		for _, key := range []string{word, strings.ReplaceAll(word, "-", "_")} {
			for _, value := range []bool{true, false} {
				text := fmt.Sprintf("%sguarantees: {%s: %v}", withClient, key, value)
				flag, err := guarantee.Parse([]string{fmt.Sprint(key, "=", value)})
				if err != nil || validate(text) != nil {
					t.Fatal(key, err, validate(text))
				}
				k, want := describedKind(t, text, "."), flag.Apply(defaults)
				if want.AtLeastOnce = want.AtLeastOnce || want.Ordered; k.Defaults.Guarantees != want {
					t.Errorf("%s: %v gives %+v, want %+v", key, value, k.Defaults.Guarantees, want)
				}
				if has, isKnown := want.Has(word); isKnown && has != value {
					t.Errorf("%s: %v is %v for checkers", key, value, has)
				}
				if slices.Contains(k.Unconfirmed, system.RejoinsAfterDataLoss) == (word == guarantee.Rejoins && value) {
					t.Errorf("%s: %v leaves %v unconfirmed", key, value, k.Unconfirmed)
				}
			}
		}
	}
	k := describedKind(t, withClient+"guarantees: {isolation: read-committed}", ".")
	if k.Isolation != history.ReadCommitted || k.Defaults.Workload != "append" || k.ReadTimeout != 30*time.Second {
		t.Errorf("got %+v", k)
	}
}

func TestInvalidGuarantees(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"synced: true, unsynced: true":              `"unsynced: true" contradicts "synced: true"`,
		"manual-failover: false, failover: false":   "contradicts",
		"catches-up: true, catches_up: false":       "contradicts",
		"consistency: eventual, linearizable: true": "contradicts",
		"exactly-once: true, delivery: best-effort": "contradicts",
		"at-least-once: false, exactly-once: true":  "contradicts",
		"bounded: maybe":                            "must be true or false",
		"isolation: causal":                         "must be one of read-committed",
		"convergent: true":                          "did you mean converges?",
	} {
		if _, err := describe.Parse(withClient+"guarantees: {"+keys+"}", "."); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestRoutingAndUnstatedKeys(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	const (
		stated   = "node: {command: ./server, needs_peers: false}\nguarantees: {stale-reads: false, restart_after_disk_error: false}\n"
		commands = stated + "write: {command: 'put {{.Key}} {{.Value}}'}\nread: {command: 'get {{.Key}}'}\n"
	)
	for text, want := range map[string]string{
		withClient:                             "false [stale_reads restart_after_disk_error needs_peers routing]",
		commands:                               "false [routing]",
		commands + "client: {routing: driver}": "true []",
		stated + "client: {command: ./c, routing: driver}":                       "true []",
		stated + "client: {command: ./c, routing: direct}":                       "false []",
		stated + "write: {request: 'PUT /{{.Key}}'}\nread_all: {request: GET /}": "false []",
	} {
		if k := describedKind(t, text, "."); fmt.Sprint(k.Routed, k.Unstated) != want || validate(text) != nil {
			t.Errorf("%s: got %v, %v and %v, want %s", text, k.Routed, k.Unstated, validate(text), want)
		}
	}
	for _, text := range []string{commands + "client: {routing: smart}", stated + "client: {routing: driver}"} {
		if _, err := describe.Parse(text, "."); err == nil || validate(text) == nil {
			t.Errorf("%s: got %v and %v, want errors", text, err, validate(text))
		}
	}
}

func TestClientReportsTheNodeThatAnswered(t *testing.T) {
	t.Parallel()
	const program = `import ast, chaos_client
class Client:
    def __init__(self, node): pass
    def put(self, key, value):
        if value: chaos_client.answered_by(ast.literal_eval(value))
        if value == "0": raise chaos_client.Refused()
chaos_client.serve(Client)
`
	dir, addresses := t.TempDir(), []string{"127.0.0.1", "127.0.0.2"}
	if err := os.WriteFile(filepath.Join(dir, "client.py"), []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	nodes := []cluster.NodeConfig{{Addresses: addresses}, {Index: 1, Addresses: addresses}}
	server := describedKind(t, withClient, dir).Open(system.Options{}).(cluster.System)
	disconnect, err := server.(cluster.Connector).Connect(t.Context(), nodes, dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range [][2]string{
		{"1", "[1]"}, {"", "[]"}, {"0", "[0]"}, {"'node1'", "[1]"}, {"'127.0.0.2:8080'", "[1]"}, {"('127.0.0.2', 9)", "[1]"}, {"2", "[]"},
	} {
		ctx, responders := load.WithResponders(t.Context())
		if result := server.Write(ctx, nodes[0], cluster.Write{Value: test[0]}); fmt.Sprint(responders()) != test[1] {
			t.Errorf("%q: got %v with %+v", test, responders(), result)
		}
	}
	if err := disconnect(); err == nil || !strings.Contains(err.Error(), `"2" answered put, which is no node`) {
		t.Errorf("got %v", err)
	}
}
