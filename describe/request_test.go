package describe_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/describe"
	"chaosctl/runner/cycle"
	"chaosctl/runner/load/application"
)

func respondWith(t *testing.T, response string) (address string) {
	return serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, response) })
}

func TestConditionsOfAWrite(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		keys, response string
		want           cluster.Outcome
	}{
		{"result: .ok", `{"ok": true}`, cluster.Acknowledged},
		{"result: .ok", `{"ok": false}`, cluster.Unknown},
		{"result: undefined", `{}`, cluster.Acknowledged},
		{"expect: .id", `{"id": 0}`, cluster.Acknowledged},
		{"expect: .id", `{}`, cluster.Unknown},
		{"expect: .id", `<html>`, cluster.Unknown},
		{`expect: . == "OK"`, "OK\n", cluster.Acknowledged},
		{"expect: '.[]'", `[true, false]`, cluster.Unknown},
		{"expect: '.[]'", `[]`, cluster.Unknown},
		{"expect: .a, result: .b", `{"a": true}`, cluster.Unknown},
		{"expect: .ok, refused: [busy]", `{"error": "busy"}`, cluster.Refused},
		{"headers: {Host: a/b}", `{}`, cluster.Refused},
	} {
		store, node := open(t, "node: {command: x}\nread: GET /\nwrite: {request: PUT /, "+test.keys+"}", respondWith(t, test.response))
		if got := store.Write(t.Context(), node, cluster.Write{}); got.Outcome != test.want {
			t.Errorf("%s on %s: %+v, want %v", test.keys, test.response, got, test.want)
		}
	}
}

func TestSavedValuesKeepTheirTypes(t *testing.T) {
	t.Parallel()
	app, node := open(t, `node: {command: x}
operations:
  order:
    - {request: POST /, save: {s: .s, n: .n, b: .b, o: .o, t: .t}}
    - {request: "PUT /{{.Values.s}}", body: '{"quoted": "{{.Values.o}}", "plain": {{.Values.o}}}'}
invariants:
  values: {request: GET /, expect: '$acked[0].values == .'}
  path: {request: GET /, expect: '$acked[0].steps[1].request == "PUT /1007"'}
  body: {request: GET /, expect: '$acked[0].steps[1].body == {quoted: (.o | tojson), plain: .o}'}
`, respondWith(t, `{"s": "1007", "n": 9007199254740993, "b": false, "o": {"a": ["\""]}, "t": "true"}`))
	result := app.(application.Server).Perform(t.Context(), node, application.Call{Name: "order", Seed: 1}, nil)
	for _, name := range []string{"values", "path", "body"} {
		if e := app.(cycle.Auditor).Evaluate(t.Context(), node, name); !e.Holds {
			t.Errorf("%s: %+v after %s", name, e, result.Data)
		}
	}
}

func TestIgnoredPartsGetAWarning(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"delete: {command: x, body: b}":                              "line 4, column 22: delete.body: it is ignored",
		"delete: {command: x, headers: {A: b}}":                      "delete.headers: it is ignored",
		"delete: {command: x, not_found: [404]}":                     "404 is ignored",
		"delete: {request: DELETE /, result: undefined}":             "delete.result: it is ignored",
		"delete: {request: DELETE /, headers: {content-length: 1}}":  "content-length: it is ignored",
		"actions: {a: {command: x, timeout: 9s}}":                    "schedule it as a(for=9s)",
		"delete: DELETE /{{.Value}}":                                 "{{.Value}} has no value under delete",
		"invariants: {i: {request: 'GET /{{.Prefix}}', result: .a}}": "{{.Prefix}} has no value under invariants",
		"invariants: {i: {request: 'GET /{{.Page}}', when: always}}": "pages are no snapshot",
		"operations: {a: PUT /, b: {request: GET /, retries: 1}}":    "operations.b.retries: it is ignored",
		"leave: {command: x, save: {a: .a}}\njoin: x":                "leave.save: no later step",
	} {
		_, err := describe.Parse(valid+text, ".")
		warnings := describe.Warnings(valid + text)
		if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0].Error(), want) {
			t.Errorf("%s: error %v and warnings %v, want only %q", text, err, warnings, want)
		}
	}
}

func TestRecipesGetNoWarning(t *testing.T) {
	t.Parallel()
	paths, _ := filepath.Glob("../examples/systems/*/*.yaml")
	if len(paths) == 0 {
		t.Fatal("found no recipes")
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if warnings := describe.Warnings(string(text)); err != nil || warnings != nil {
			t.Errorf("%s: error %v, warnings %v", path, err, warnings)
		}
	}
}

func TestLimitsFollowTimeouts(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		inNode, rest     string
		operation, start time.Duration
	}{
		{"", "", 2 * time.Second, 0},
		{"", "delete: {command: x, timeout: 9s}", 9 * time.Second, 0},
		{"", "operations: {a: [{command: x, timeout: 20s}, x], b: x}", 22 * time.Second, 0},
		{", ready: {command: x, timeout: 15s}", "", 2 * time.Second, 30 * time.Second},
		{", setup: {command: x, timeout: 2m}", "", 2 * time.Second, 4 * time.Minute},
		{", setup: {command: x, timeout: 2m}, ready_timeout: 3m", "", 2 * time.Second, 3 * time.Minute},
	} {
		d, err := describe.Parse("node: {command: x"+test.inNode+"}\nwrite: x\nread: x\n"+test.rest, ".")
		if err != nil {
			t.Fatal(err)
		}
		if got := d.Kind().Defaults; got.RequestTimeout != test.operation || got.ReadyTimeout != test.start {
			t.Errorf("%+v: %v for an operation and %v for the start", test, got.RequestTimeout, got.ReadyTimeout)
		}
	}
}

func TestSlowOperationLeavesOtherTimeouts(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse("node: {command: x}\nwrite: {command: x, timeout: 10ms}\nread: sleep 30\ndelete: {command: x, timeout: 20s}", ".")
	if err != nil {
		t.Fatal(err)
	}
	k := d.Kind()
	reader := k.Open(system.Options{Timeout: k.Defaults.RequestTimeout}).(cluster.RowReader)
	_, _, err = reader.Read(t.Context(), cluster.NodeConfig{Addresses: []string{"127.0.0.1"}}, "k")
	if !strings.Contains(fmt.Sprint(err), "within 10ms") {
		t.Errorf("error %v, want the timeout of write", err)
	}
}
