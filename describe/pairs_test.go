package describe_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"

	"chaosctl/cluster"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

const pairedOperations = `node: {command: sleep 1}
operations:
  open: &open {request: "PUT /shows/{{.Key}}", save: {id: .id}}
  book:
    - *open
    - {request: "POST /shows/{{.Key}}/{{.Values.id}}", body: "{{.Key}} {{random 1 1000}} {{random 1 1000000000}}"}
  cancel: [*open, "GET /shows/{{.Values.id}}", "DELETE /shows/{{.Values.id}}"]
  browse: GET /shows
`

func TestPairsOfADescription(t *testing.T) {
	t.Parallel()
	system, _ := open(t, pairedOperations, serve(t, func(http.ResponseWriter, *http.Request) {}))
	var got []string
	for _, p := range system.(application.Pairer).Pairs() {
		got = append(got, fmt.Sprintf("%s/%d, %s/%d, shared %d", p.First.Operation, p.First.Number, p.DescribeSecond(), p.Second.Number, p.Shared))
	}
	want := []string{
		"cancel/3, a second cancel/3, shared 2", "book/2, a second book/2, shared 1", "open/1, a second open/1, shared 0",
		"cancel/3, book/2, shared 1", "book/2, cancel/3, shared 1",
		"cancel/3, another client's cancel/3, shared 0", "book/2, another client's book/2, shared 0", "open/1, another client's open/1, shared 0",
		"cancel/3, another client's cancel/3, shared 1", "book/2, another client's book/2, shared 1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the pairs are %q", got)
	}
}

func TestPairsOfPreparingStepsComeLast(t *testing.T) {
	t.Parallel()
	const operations = `node: {command: sleep 1}
operations:
  book: [{request: POST /shows, save: {id: .id}}, "POST /shows/{{.Values.id}}/{{.Key}}"]
`
	system, _ := open(t, operations, serve(t, func(http.ResponseWriter, *http.Request) {}))
	var steps []int
	for _, p := range system.(application.Pairer).Pairs() {
		steps = append(steps, p.First.Number)
	}
	if !slices.Equal(steps, []int{2, 2, 2, 1, 1}) {
		t.Errorf("the pairs hold the steps %v", steps)
	}
}

func TestRivalKeepsTheObjectAndTheSmallChoices(t *testing.T) {
	t.Parallel()
	type booking struct {
		path, key    string
		seat, ticket int
	}
	var got []booking
	system, node := open(t, pairedOperations, serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		b := booking{path: r.URL.Path}
		_, _ = fmt.Sscan(string(body), &b.key, &b.seat, &b.ticket)
		got = append(got, b)
		fmt.Fprint(w, `{"id": 7}`)
	}))
	first := &load.Cue{Step: 1, Shared: 1, Before: func() bool { return true }, After: func(cluster.WriteResult, string) {}}
	second := *first
	second.First = first
	second.IsOtherClient = true
	for _, c := range []application.Call{{Key: "ann", Seed: 1, Cue: first}, {Key: "bob", Seed: 3, Choices: 1, Cue: &second}} {
		c.Name = "book"
		system.(application.Server).Perform(t.Context(), node, c, func() {})
	}
	if len(got) != 3 || got[2].path != "/shows/ann/7" || got[2].key != "bob" || got[2].seat != got[1].seat || got[2].ticket == got[1].ticket {
		t.Errorf("the requests are %+v", got)
	}
}
