package describe_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"chaosctl/cluster"
	"chaosctl/describe"
)

const submitThenPoll = `node: {command: x}
read: GET /{{.Key}}
write:
  - {request: "POST /{{.Key}}", body: "{{.Value}}", save: {task: .task}}
  - {request: "GET /tasks/{{.Values.task}}", expect: .status == "done", refused: [failed, 4xx], not_leader: [421], timeout: 1s}
`

func TestWriteWithSteps(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		method       string // of the second step
		submit, poll int    // statuses
		end          string // the status of the task from the third poll on
		want         cluster.Outcome
		polls        int64 // -1 for any number
	}{
		"done":            {"GET", 202, 200, "done", cluster.Acknowledged, 3},
		"not accepted":    {"GET", 429, 200, "done", cluster.Refused, 0},
		"a server error":  {"GET", 500, 200, "done", cluster.Unknown, 0},
		"a failed task":   {"GET", 202, 200, "failed", cluster.Unknown, 3},
		"a lost task":     {"GET", 202, 404, "done", cluster.Unknown, 1},
		"another leader":  {"GET", 202, 421, "done", cluster.Unknown, 1},
		"an endless task": {"GET", 202, 200, "waiting", cluster.Unknown, -1},
		"a second change": {"POST", 202, 200, "done", cluster.Unknown, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var submits, polls atomic.Int64
			address := serve(t, func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/tasks/7" {
					submits.Add(1)
					w.WriteHeader(test.submit)
					fmt.Fprint(w, `{"task": 7}`)
					return
				}
				status := "waiting"
				if polls.Add(1) >= 3 {
					status = test.end
				}
				w.WriteHeader(test.poll)
				fmt.Fprintf(w, `{"status": %q}`, status)
			})
			description := strings.Replace(submitThenPoll, "GET /tasks", test.method+" /tasks", 1)
			if test.polls >= 0 {
				description = strings.Replace(description, "timeout: 1s", "timeout: 1m", 1)
			}
			store, node := open(t, description, address)
			got := store.Write(t.Context(), node, cluster.Write{Namespace: "s", Key: "k"})
			if got.Outcome != test.want || got.NotLeader || got.NotFound {
				t.Errorf("got %+v, want %v", got, test.want)
			}
			if submits.Load() != 1 || test.polls >= 0 && polls.Load() != test.polls {
				t.Errorf("%d submissions and %d polls, want 1 and %d", submits.Load(), polls.Load(), test.polls)
			}
		})
	}
}

func TestMistakesInTheStepsOfAWrite(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	if err := validate(submitThenPoll); err != nil {
		t.Errorf("the schema refuses steps: %v", err)
	}
	for write, want := range map[string]string{
		"[]":                                  "a list of 1 to 32 steps",
		"{steps: [PUT /]}":                    "directly under write",
		"[PUT /, 'GET /{{.Values.task}}']":    "write.2.request",
		"[PUT /, {request: GET /, next: .a}]": "write.2.next",
	} {
		_, err := describe.Parse("node: {command: x}\nread: GET /\nwrite: "+write, ".")
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: error %v, want %q", write, err, want)
		}
	}
}
