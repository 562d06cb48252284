package describe

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/login"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
)

// marker shows that the value of a key has arrived.
const marker = "4711"

// sample is a value for a key. It either makes a working request fail, or leaves the marker.
type sample struct {
	value string
	fails bool
}

func samples() map[string]sample {
	inEveryResponse := sample{"[e]", true}
	return map[string]sample{
		"request":    {value: "GET /4711?VARIABLES"},
		"command":    {value: `sh -c "cat $0" {{.Folder}}/response 4711 {{.Role}} VARIABLES`},
		"method":     {value: "m4711"},
		"args":       {value: "[4711, 'VARIABLES']"},
		"headers":    {value: "{Host: h4711.test}"},
		"body":       {value: marker},
		"port":       {value: "other"},
		"at":         {value: "r4711"},
		"items":      {".misspelled", true},
		"save":       {value: "{x: .id}"},
		"version":    {value: ".id"},
		"tls":        {"true", true},
		"timeout":    {"1ns", true},
		"ok":         {"[201]", true},
		"expect":     {`"false"`, true},
		"always":     {`"1 == 2"`, true},
		"result":     {`"null"`, true},
		"next":       {`'"/the-same-rows"'`, true},
		"refused":    inEveryResponse,
		"not_found":  inEveryResponse,
		"not_leader": inEveryResponse,
		"mismatch":   inEveryResponse,
		"too_old":    inEveryResponse,
		"unknown":    inEveryResponse,
	}
}

func TestEveryFieldHasARowAndASample(t *testing.T) {
	t.Parallel()
	fields := slices.Sorted(slices.Values(keysOf(reflect.TypeFor[Operation]())))
	rows := slices.Sorted(slices.Values(each.Map(request.Keys(), func(k request.Key) string { return k.Name })))
	sampled := slices.Sorted(maps.Keys(samples()))
	if !slices.Equal(fields, rows) || !slices.Equal(fields, sampled) {
		t.Errorf("fields %v, rows %v, samples %v", fields, rows, sampled)
	}
}

// TestEveryKeyHasAnEffectOrIsReported adds each key to a working request, in each place and form, and has the adapter send it.
func TestEveryKeyHasAnEffectOrIsReported(t *testing.T) {
	t.Parallel()
	for _, rules := range request.Places() {
		for _, form := range request.Keys() {
			isForm := slices.Contains(form.Forms, form.Name)
			if isForm && form.IsIn(rules.Place) {
				t.Run(fmt.Sprint(rules.Place, "/", form.Name), func(t *testing.T) {
					t.Parallel()
					testKeys(t, rules, form.Name)
				})
			}
		}
	}
}

func testKeys(t *testing.T, rules request.Rules, form string) {
	base := map[string]string{form: strings.ReplaceAll(samples()[form].value, marker, "plain")}
	if got := tryRequest(t, rules, base); got.report != "" || !got.succeeded || strings.Contains(got.trace, marker) {
		t.Fatalf("without further keys: %+v", got)
	}
	for _, k := range request.Keys() {
		s := samples()[k.Name]
		keys := maps.Clone(base)
		keys[k.Name] = s.value
		got := tryRequest(t, rules, keys)
		isAllowed := k.IsIn(rules.Place) && (k.Forms == nil || slices.Contains(k.Forms, form))
		if k.Name == "at" && form == "command" && rules.OnNode {
			isAllowed = false
		}
		switch {
		case !isAllowed:
			if !strings.Contains(got.report, k.Name) {
				t.Errorf("%s is not reported: %+v", k.Name, got)
			}
		case got.report != "":
			t.Errorf("%s is in the table, but: %v", k.Name, got.report)
		case got.succeeded == s.fails, !s.fails && !strings.Contains(got.trace, marker):
			t.Errorf("%s has not had its effect: %+v", k.Name, got)
		}
	}
}

// variablesOf returns a template with the variables of a place, some of which it requires.
func variablesOf(rules request.Rules) string {
	if rules.Place == request.ReadAll || rules.Place == request.Invariant {
		return "" // they would ask for pages
	}
	return strings.Join(each.Map(rules.Variables, func(name string) string { return "{{." + name + "}}" }), "")
}

// describeRequest returns a description that has a request with some keys in a place.
func describeRequest(rules request.Rules, keys map[string]string, otherPort string) string {
	var pairs []string
	if rules.Place == request.Invariant && keys["request"]+keys["result"]+keys["expect"] == "" {
		pairs = append(pairs, "result: true") // something must judge the output
	}
	if rules.Place == request.Swap && keys["mismatch"] == "" {
		pairs = append(pairs, "mismatch: [123]") // a command has no default
	}
	if keys["method"] != "" && keys["args"] == "" && (rules.Place == request.Events || rules.Place == request.Acquire) {
		pairs = append(pairs, "args: ['"+variablesOf(rules)+"']") // they are required
	}
	for key, value := range keys {
		if key == "args" {
			value = strings.ReplaceAll(value, "VARIABLES", variablesOf(rules))
		} else if strings.Contains(value, "VARIABLES") {
			value = "'" + strings.ReplaceAll(value, "VARIABLES", variablesOf(rules)) + "'"
		}
		pairs = append(pairs, key+": "+value)
	}
	text := `
node: {command: x, ports: {other: PORT}, init: [<init>, LATER], setup: [<setup>, LATER], ready: <ready>, form_cluster: <form_cluster>}
leader: <leader>
queue: {declare: <declare>, produce: <produce>, poll: <poll>, commit: <commit>}
operations: {o: [<operations>, LATER]}
invariants: {i: {when: eventually, <<: <invariants>}}
faults: {f: {inject: <inject>, evidence: <evidence>, heal: <heal>}}
drivers: {d: <drivers>}
actions: {a: <actions>}
leave: [<leave>, LATER]
join: [<join>, LATER]
watch: {events: <events>, position: <position>}
lock: {ttl: 1s, acquire: <acquire>, renew: <renew>, release: <release>}
`
	switch {
	case rules.Place == request.Health || rules.Place == request.Cleanup:
		text = "attach: {nodes: [{address: '127.0.0.1:PORT', unit: u, ports: {other: PORT}}], health: <health>, cleanup: <cleanup>}"
	case keys["method"] != "" && strings.Contains(text, "<"+string(rules.Place)+">"):
		text += "client: {command: x}"
	default:
		text += "write: <write>\ndelete: <delete>\nswap: <swap>\nread: <read>\nread_all: <read_all>"
	}
	if rules.Place == request.AfterStart {
		text = strings.Replace(text, "ready:", "after_start: [<after_start>, LATER], ready:", 1)
	}
	if rules.Place == request.WriteStep {
		text = strings.Replace(text, "<write>", "[<write steps>, LATER]", 1)
	}
	if rules.Place == request.Acquire {
		text = strings.Replace(text, "<renew>", "LATER", 1)
	}
	if rules.Place == request.Login {
		text += "\nlogin: [<login>, LATER]"
	}
	if keys["at"] != "" {
		text = withSecondRole(text)
	}
	replacements := []string{
		"<" + string(rules.Place) + ">", "{" + strings.Join(pairs, ", ") + "}", "PORT", otherPort, "LATER", `'true {{index .Values "x"}}'`,
	}
	replacements = append(replacements, "<swap>", "PUT /{{.Expected}}")
	for _, other := range request.Places() {
		replacements = append(replacements, "<"+string(other.Place)+">", "{command: 'true other "+variablesOf(other)+"'}")
	}
	return strings.NewReplacer(replacements...).Replace(text)
}

// withSecondRole adds a role on the other port.
func withSecondRole(text string) string {
	if strings.HasPrefix(text, "attach") {
		return strings.Replace(text, "}}],", "}}, {address: '127.0.0.2:PORT', unit: v}],", 1) + "\nroles: {main: {}, r4711: {serves: false}}"
	}
	return strings.NewReplacer("node: {", "roles: {main: {", "<form_cluster>}", "<form_cluster>}, r4711: {command: x, external: true}}").Replace(text)
}

// observation is all that a user could notice of a request.
type observation struct {
	report    string // mistakes and warnings
	succeeded bool
	trace     string // what the service has got, and the versions that the adapter has found
}

// tracer collects events. It ends the trial when one is repeated, because some places try until they succeed.
type tracer struct {
	mu     sync.Mutex
	events []string
	end    context.CancelFunc
}

func (r *tracer) note(parts ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	event := fmt.Sprint(parts...)
	if slices.Contains(r.events, event) {
		r.end()
	}
	r.events = append(r.events, event)
}

func (r *tracer) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.events, "\n")
}

func (r *tracer) serve(name, response string) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, got *http.Request) {
		body, _ := io.ReadAll(got.Body)
		r.note(name, expand.HostOf(got.Host), got.URL.Path, string(body))
		fmt.Fprint(w, response)
	}))
}

// watch notes the commands, methods and TLS connections of a transport.
func (r *tracer) watch(t *request.Transport, response string) {
	type builder = func(string, expand.Variables) *exec.Cmd
	noting := func(build builder) builder {
		return func(text string, v expand.Variables) *exec.Cmd {
			cmd := build(text, v)
			r.note(strings.ReplaceAll(fmt.Sprint(cmd.Args), v.Folder, "")) // its random name may contain the marker
			return cmd
		}
	}
	t.ClientCommand = noting(t.ClientCommand)
	t.NodeCommand = noting(t.NodeCommand)
	t.TLS = func(expand.Variables) (*tls.Config, error) {
		r.note("TLS")
		return nil, errors.New("no certificate")
	}
	t.Method = func(_ context.Context, _ int, name string, args []string, _ func()) (json.RawMessage, cluster.WriteResult) {
		r.note(name, args)
		return json.RawMessage(response), cluster.WriteResult{Outcome: cluster.Acknowledged}
	}
}

func tryRequest(t *testing.T, rules request.Rules, keys map[string]string) observation {
	response := `{"id": 4711, "key": "s.k", "value": "v", "partition": 0, "offset": 0, "message": "m", "position": 1}`
	isOfLock := slices.Contains([]request.Place{request.Acquire, request.Renew, request.Release}, rules.Place)
	if rules.Place == request.Leader || isOfLock && keys["method"] != "" && keys["save"] == "" {
		response = "true"
	}
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "response"), []byte(response), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	trace := &tracer{end: cancel}
	server := trace.serve("node", response)
	defer server.Close()
	other := trace.serve(marker, response)
	defer other.Close()

	_, otherPort, _ := net.SplitHostPort(other.Listener.Addr().String())
	keys = maps.Clone(keys)
	if rules.Place == request.Position && keys["result"] == "" {
		keys["result"] = ".position"
	}
	if keys["timeout"] != "" { // such attempts never reach the tracer
		defer time.AfterFunc(200*time.Millisecond, cancel).Stop()
	} else if keys["method"] == "" {
		keys["timeout"] = "5s" // the default of some places is too short for a busy host
		if rules.Place == request.Action {
			keys["timeout"] = actionGrace.String() // a longer one gets a warning
		}
	}
	text := describeRequest(rules, keys, otherPort)
	d, err := Parse(text, folder)
	if report := errors.Join(append(Warnings(text), err)...); report != nil {
		return observation{report: report.Error()}
	}
	a := newAdapter(compile(d), time.Minute)
	defer a.CloseIdle()
	trace.watch(&a.transport, response)
	n := cluster.NodeConfig{Addresses: []string{server.Listener.Addr().String()}, Dir: folder}
	if keys["at"] != "" {
		n.Addresses = append(n.Addresses, other.Listener.Addr().String())
	}
	succeeded := usesOf(ctx, a, n, trace)[rules.Place]()
	return observation{succeeded: succeeded, trace: trace.String()}
}

// usesOf returns, for each place, the use of an adapter that sends its request. Each reports whether it has succeeded.
func usesOf(ctx context.Context, a *adapter, n cluster.NodeConfig, trace *tracer) map[request.Place]func() bool {
	nodes := []cluster.NodeConfig{n}
	run := func(_ context.Context, cmd *exec.Cmd) error { return cmd.Run() }
	member := cluster.MemberChange{Via: n, Member: n, Run: run}
	onNode := &nodeSteps{steps: a.requests.faults["f"], session: a.session, variables: a.topology.variables(n), run: run}
	isAcked := func(r cluster.WriteResult) bool {
		trace.note(r.Version)
		return r.Outcome == cluster.Acknowledged
	}
	consumer := describedConsumer{adapter: a.logAdapter}
	return map[request.Place]func() bool{
		request.Init:        func() bool { return a.Init(ctx, n, run) == nil },
		request.FormCluster: func() bool { return a.formCluster(ctx, n) == nil },
		request.Ready:       func() bool { return a.Ready(ctx, n) == nil },
		request.Setup:       func() bool { return a.Setup(ctx, n, run) == nil },
		request.AfterStart: func() bool {
			n.HasRun = true
			return a.AfterStart(ctx, n, run) == nil
		},
		request.Login: func() bool {
			from := sender{session: a.session, client: a.state.pool().Reader}
			return from.logIn(ctx, a.variables(n), &login.Credentials{Cookies: &request.Jar{}, Values: map[string]any{}}) == nil
		},
		request.Driver:    func() bool { return a.RunDriver(ctx, n, "d").Passed },
		request.Write:     func() bool { return isAcked(a.Write(ctx, n, cluster.Write{})) },
		request.WriteStep: func() bool { return isAcked(a.Write(ctx, n, cluster.Write{})) },
		request.Delete:    func() bool { return isAcked(a.Delete(ctx, n, cluster.Deletion{})) },
		request.Swap:      func() bool { return isAcked(withCapabilities(a).(cluster.Swapper).Swap(ctx, n, cluster.Swap{})) },
		request.Declare:   func() bool { return isAcked(a.DeclareLog(ctx, n, "q")) },
		request.Commit:    func() bool { return isAcked(consumer.Commit(ctx, n, 0, 0)) },
		request.Operation: func() bool { return isAcked(a.Perform(ctx, n, application.Call{Name: "o", Seed: 1}, nil).WriteResult) },
		request.Invariant: func() bool { return a.Evaluate(ctx, n, "i").Holds },
		request.Inject:    func() bool { return onNode.do(ctx, onNode.steps.inject) == nil },
		request.Evidence:  func() bool { return onNode.awaitEvidence(ctx) == nil },
		request.Heal:      func() bool { return onNode.do(ctx, onNode.steps.heal) == nil },
		request.Action: func() bool {
			return actionsOf(a.service)[0].Run(ctx, system.ActionTarget{Server: a, Node: n, Run: run}) == nil
		},
		request.Leave:  func() bool { return a.Leave(ctx, member) == nil },
		request.Join:   func() bool { return a.Join(ctx, member) == nil },
		request.Health: func() bool { return a.Health(ctx, n) == nil },
		request.Cleanup: func() bool {
			_, err := a.sweep(ctx, keyStore{leader: a.Leader}, nodes, "s")
			return err == nil
		},
		request.Read: func() bool {
			row, found, err := readingAdapter{a}.Read(ctx, n, "s.k")
			trace.note(row.Version)
			return found && err == nil
		},
		request.ReadAll: func() bool {
			contents, err := a.ReadAll(ctx, n, "s")
			trace.note(contents.Rows)
			return len(contents.Rows) == 1 && err == nil
		},
		request.Leader: func() bool {
			_, err := a.Leader(ctx, nodes)
			return err == nil
		},
		request.Produce: func() bool {
			_, result := a.Produce(ctx, n, "q", 0, "m", nil)
			return isAcked(result)
		},
		request.Events: func() bool {
			events := 0
			err := a.Watch(ctx, n, cluster.Watch{Namespace: "s", Deliver: func(history.WatchEvent) error {
				events++
				return nil
			}})
			return events == 1 && err == nil
		},
		request.Position: func() bool {
			position, err := a.Position(ctx, n)
			return position == 1 && err == nil
		},
		request.Acquire: func() bool {
			lease := &cluster.Lease{}
			return a.Acquire(ctx, n, lease, nil).Outcome == cluster.Acknowledged && isAcked(a.Renew(ctx, n, lease, nil))
		},
		request.Renew:   func() bool { return isAcked(a.Renew(ctx, n, &cluster.Lease{}, nil)) },
		request.Release: func() bool { return isAcked(a.Release(ctx, n, &cluster.Lease{}, nil)) },
		request.Poll: func() bool {
			records, result := consumer.Poll(ctx, n)
			return len(records) == 1 && isAcked(result)
		},
	}
}
