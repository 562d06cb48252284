package describe_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/describe"
	"chaosctl/runner/cycle"
	"chaosctl/runner/load/application"
)

func TestInvariantGetsWhatClientsSaw(t *testing.T) {
	t.Parallel()
	var status atomic.Int64
	system, node := open(t, `node: {command: sleep 1}
operations:
  order:
    - {request: GET /cart, save: {cart: .id}}
    - {request: "PUT /{{.Values.cart}}/{{.Key}}", body: '{"n": {{random 3 3}}}'}
invariants:
  lists: {request: GET /, result: '[$acked, $refused, $unknown | map(.key) | add] == ["ad", "b", "c"]'}
  values: {request: GET /, result: '$acked[0].steps[1] == {request: "PUT /7/a", body: {n: 3}, response: .}'}
  broken: {request: GET /, result: .id == 8}
  misspelled: {request: GET /, result: .idd}
`, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			w.WriteHeader(int(status.Load()))
		}
		fmt.Fprint(w, `{"id": 7}`)
	}))
	for i, attempts := range [][]int64{{200}, {400, 400}, {500, 400}, {500, 200}} {
		for _, code := range attempts {
			status.Store(code)
			system.(application.Server).Perform(t.Context(), node, application.Call{Name: "order", Key: "abcd"[i : i+1], Seed: 1}, func() {})
		}
	}
	for name, holds := range map[string]bool{"lists": true, "values": true, "broken": false, "misspelled": false} {
		if e := system.(cycle.Auditor).Evaluate(t.Context(), node, name); e.Holds != holds || e.IsBroken() != (name == "broken") {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

func TestInvariantThatCannotFailIsUndecided(t *testing.T) {
	t.Parallel()
	system, node := open(t, `node: {command: sleep 1}
operations: {order: "PUT /{{.Key}}"}
invariants:
  misspelt: {request: GET /audit, result: .over_charged < 1}
  query: {command: echo f, when: eventually}
  count: {command: echo 3, when: eventually}
  denial: {request: GET /false, when: eventually}
  optional: {request: GET /audit, result: (.refunds // 0) < 1}
  page: {request: GET /audit, when: eventually}
  silent: {command: "test 1 = 1", when: eventually}
  suite: {command: echo 3 passed, when: eventually, result: true}
`, serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, map[string]string{"/audit": `{"overcharged": 3}`, "/false": "false"}[r.URL.Path])
	}))
	for name, problem := range map[string]string{
		"misspelt": "it compares null with a number", "query": `nothing judges its output "f"`, "count": "invariants.count.result",
		"denial": "nothing judges", "optional": "", "page": "", "silent": "", "suite": "",
	} {
		e := system.(cycle.Auditor).Evaluate(t.Context(), node, name)
		if e.Holds != (problem == "") || e.IsBroken() || !strings.Contains(e.Problem, problem) {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

func TestPermittedLossExcusesOnlyEarlierOperations(t *testing.T) {
	t.Parallel()
	system, node := open(t, `node: {command: sleep 1}
operations: {order: "PUT /{{.Key}}"}
invariants:
  lists: {request: GET /, result: '[$acked, $unknown | map(.key)] == [["after"], ["before"]]'}
`, serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	order := func(key string) {
		system.(application.Server).Perform(t.Context(), node, application.Call{Name: "order", Key: key, Seed: 1}, func() {})
	}
	order("before")
	loss := time.Now()
	order("after")
	auditor := system.(cycle.Auditor)
	auditor.Excuse(loss)
	if e := auditor.Evaluate(t.Context(), node, "lists"); !e.Holds {
		t.Errorf("got %+v", e)
	}
}

func TestMistakesInApplications(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"  b: {request: PUT /, weigt: 2}":                            "weight",
		"  b: {method: pay}":                                         "persistent client",
		"  b: [PUT /, 'PUT /{{.Values.id}}']":                        "save of an earlier step",
		"  b: PUT /{{random 9 1}}":                                   "random 1 9",
		"invariants: {i: {request: GET /, result: .a, when: later}}": "eventually",
		"invariants: {i: {request: GET /, result: $aked}}":           "$acked",
		"invariants: {durable: {request: GET /, result: .a}}":        "a guarantee has this name",
		"  b: {request: PUT /, at: mail}":                            "has no roles",
		"invariants: {i: {each: aa, request: 'GET /{{.Key}}'}}":      "did you mean a?",
		"invariants: {i: {each: a, request: GET /}}":                 "the same for each operation",
		"invariants: {i: {request: GET /, result: $operation.a}}":    "needs each",
		"invariants: {i: {request: GET /, undone_by: a}}":            "needs each",
		"invariants: {i: {request: GET /, itms: .a}}":                "did you mean items?",
		"drivers: {d: {command: x, when: allways}}":                  "did you mean always?",
		"drivers: {growth: x}":                                       "a checker has this name",
		"login: {request: POST /, save: {t: $header.a}}":             "did you mean $headers?",
		"headers: {A: '{{.Values.token}}'}":                          "token",
		"headers: {A B: c}":                                          "no name of a header",
		"invariants: {growth: {request: GET /, result: .a}}":         "a checker has this name",
	} {
		_, err := describe.Parse("node: {command: sleep 1}\noperations:\n  a: PUT /\n"+text, t.TempDir())
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "4") {
			t.Errorf("%s: %v, want %q in line 4", text, err, want)
		}
	}
}
