package describe_test

import (
	"context"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

func TestEachNamesTheMissingOperations(t *testing.T) {
	t.Parallel()
	var orders []string // by id
	app := openApp(t, `
operations:
  order: {request: "POST /?{{.Key}}", save: {id: .}}
  cancel: {request: "DELETE /?{{.Key}}", save: {id: .}}
  lose: DELETE /
invariants:
  kept: {each: order, undone_by: cancel, request: "GET /?{{.Values.id}}", result: . == $operation.key}`, func(w http.ResponseWriter, r *http.Request) {
		switch id, _ := strconv.Atoi(r.URL.RawQuery); {
		case r.Method == http.MethodPost:
			fmt.Fprint(w, len(orders))
			orders = append(orders, r.URL.RawQuery)
		case r.Method == http.MethodDelete:
			orders = orders[:len(orders)-1]
			if r.URL.RawQuery == "unanswered" {
				w.WriteHeader(http.StatusGatewayTimeout)
			}
			fmt.Fprint(w, len(orders))
		case id < len(orders):
			fmt.Fprint(w, orders[id])
		default:
			http.NotFound(w, r)
		}
	})
	for _, step := range []struct {
		operations string
		missing    []string
	}{
		{"order:a order:b cancel:1", nil},
		{"order:c order:d cancel:unanswered", nil},
		{"lose:2 order:e", []string{"c", "d"}}, // c has had the id of the cancelled b, and e has it now
	} {
		for operation := range strings.FieldsSeq(step.operations) {
			name, key, _ := strings.Cut(operation, ":")
			app.perform(0, name, key)
		}
		if e := app.evaluate("kept"); e.Holds != (step.missing == nil) || !e.Holds && (e.Missing == nil || !slices.Equal(e.Missing.Keys, step.missing)) {
			t.Errorf("after %s: %+v with %+v", step.operations, e, e.Missing)
		}
	}
}

func TestFreshOperationsAreReadBackUntilOneFails(t *testing.T) {
	t.Parallel()
	app := openApp(t, `
operations: {submit: "PUT /?{{.Key}}"}
invariants: {done: {each: submit, request: "GET /?{{.Key}}", result: .}}`, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.URL.RawQuery == "done")
	})
	auditor := app.system.(interface {
		EvaluateSince(context.Context, cluster.NodeConfig, string, time.Time) history.Evaluation
	})
	app.perform(0, "submit", "old")
	since := time.Now()
	app.perform(0, "submit", "done")
	if e := auditor.EvaluateSince(t.Context(), app.node, "done", since); !e.Holds || e.Checked != 1 {
		t.Errorf("with one fresh job: %+v", e)
	}
	for i := range 40 {
		app.perform(0, "submit", strconv.Itoa(i))
	}
	if e := auditor.EvaluateSince(t.Context(), app.node, "done", since); e.Missing == nil || e.Missing.Count > 10 {
		t.Errorf("with 40 waiting jobs: %+v with %+v", e, e.Missing)
	}
}

func TestSlowServerErrorsEndAReadBack(t *testing.T) {
	t.Parallel()
	const jobs = 100
	app := openApp(t, `
operations: {submit: "PUT /?{{.Key}}"}
invariants: {done: {each: submit, request: "GET /?{{.Key}}"}}`, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			<-time.After(100 * time.Millisecond) // the wait for an empty pool
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	for i := range jobs {
		app.perform(0, "submit", strconv.Itoa(i))
	}
	if e := app.evaluate("done"); !e.IsBroken() || e.Missing == nil || e.Missing.Count == jobs || e.Missing.Unanswered != e.Missing.Count {
		t.Errorf("got %+v with %+v", e, e.Missing)
	}
}

func TestOneCancellationExcusesOneSavedID(t *testing.T) {
	t.Parallel()
	app := openApp(t, `
operations:
  order: {request: "POST /?{{.Key}}", save: {id: .}}
  cancel: {request: DELETE /, save: {id: .}}
invariants:
  kept: {each: order, undone_by: cancel, request: "GET /?{{.Values.id}}"}`, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, 1) })
	app.perform(0, "order", "lost")
	app.perform(0, "order", "cancelled")
	app.perform(0, "cancel", "c")
	if e := app.evaluate("kept"); e.Holds || !strings.Contains(e.Problem, "the same id") {
		t.Errorf("got %+v", e)
	}
}

func TestInvariantsFollowPages(t *testing.T) {
	t.Parallel()
	app := openApp(t, `
operations: {o: PUT /}
invariants:
  numbers: {request: "GET /?{{.Page}}", items: .rows, result: ". == [1, 2, 3]"}
  links: {request: "GET /?1", items: ".rows[]", next: $headers.link, result: ". == [1, 2, 3]"}
  broken: {request: "GET /?{{.Page}}", items: .rows, result: all(. < 3)}
  misspelled: {request: "GET /?{{.Page}}", items: .rws, result: all(. < 3)}
  endless: {request: "GET /{{.Page}}?1", items: .rows, result: "true"}`, func(w http.ResponseWriter, r *http.Request) {
		page, _ := strconv.Atoi(r.URL.RawQuery)
		w.Header().Add("Link", `</?1>; rel="first"`)
		if page < 3 {
			w.Header().Add("Link", fmt.Sprintf(`</?%d>; rel="next"`, page+1))
		}
		if page > 3 {
			http.NotFound(w, r)
			return
		}
		fmt.Fprintf(w, `{"rows": [%d]}`, page)
	})
	for name, problem := range map[string]string{"numbers": "", "links": "", "broken": "", "misspelled": "finds null", "endless": "limit of 10"} {
		e := app.evaluate(name)
		if e.IsBroken() != (name == "broken") || e.Error != "" || (e.Problem == "") != (problem == "") || !strings.Contains(e.Problem, problem) {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

func TestReadBackTellsWhyItFails(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		condition, response string
		status              int
		want                history.Missing
	}{
		{". == 1", "0", 200, history.Missing{}},
		{". == 1", "3", 200, history.Missing{Surplus: 1}},
		{`. == "1"`, `"2"`, 200, history.Missing{Surplus: 1}},
		{".paid == 50", `{"id": 7, "paid": 100}`, 200, history.Missing{Surplus: 1}},
		{".paid == 50", `{"id": 7, "paid": 0}`, 200, history.Missing{}},
		{"(.mails | length) == 1", `{"mails": [{}, {}]}`, 200, history.Missing{Surplus: 1}},
		{".charges == 1 and .total == 5", `{"charges": 2, "total": 10}`, 200, history.Missing{Surplus: 1}},
		{".charges <= 1", `{"charges": 2}`, 200, history.Missing{Surplus: 1}},
		{".stock < 10", `{"stock": 10}`, 200, history.Missing{}},
		{".waiting == 0", `{"waiting": 2}`, 200, history.Missing{}},
		{". == 1", "2", 404, history.Missing{}},
		{". == 1", "2", 403, history.Missing{Refused: 1}},
		{". == 1", "2", 500, history.Missing{Unanswered: 1}},
	} {
		description := "operations: {pay: PUT /}\ninvariants: {once: {each: pay, request: 'GET /{{.Key}}', result: '" + c.condition + "'}}"
		app := openApp(t, description, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				w.WriteHeader(c.status)
				fmt.Fprint(w, c.response)
			}
		})
		app.perform(0, "pay", "a")
		c.want.Count, c.want.Keys = 1, []string{"a"}
		if got := app.evaluate("once").Missing; !reflect.DeepEqual(got, &c.want) {
			t.Errorf("%s at %d %s: %+v, want %+v", c.condition, c.status, c.response, got, c.want)
		}
	}
}

func TestLargeBodyIsKeptOnlyIfAnInvariantMayReadIt(t *testing.T) {
	t.Parallel()
	const size = 20_000
	for condition, isKept := range map[string]bool{
		`($acked | length) == 1`:                                         false,
		`[$acked[].key] == ["a"]`:                                        false,
		`[$acked[] | select(.name == "upload") | .key] == ["a"]`:         false,
		`$acked[0].body | length == 20000`:                               true,
		`[$acked[] | .key + tojson] | add | contains("xxxx")`:            true,
		`[$acked[].key] == ["a"] and ($acked | tojson | length > 20000)`: true,
	} {
		app := openApp(t, "operations: {upload: {request: PUT /, body: "+strings.Repeat("x", size)+"}}\n"+
			"invariants: {kept: {request: GET /, result: '"+condition+"'}}", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") })
		data := app.perform(0, "upload", "a").Data
		if len(data) > size != isKept || strings.Contains(data, `"omitted_body_bytes":20000`) == isKept {
			t.Errorf("%s: the operation keeps %.100s", condition, data)
		}
		if e := app.evaluate("kept"); !e.Holds {
			t.Errorf("%s: %+v", condition, e)
		}
	}
}
