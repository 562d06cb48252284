package describe_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/runner/load/application"
)

// outcomesOf returns a letter for each response: a if it acknowledges, u if it is a server error, and d if it probably declines.
// A response that begins with / is a redirect. One that begins with "retry:" answers a retry of the previous operation.
func outcomesOf(t *testing.T, keys string, responses []string) (letters string) {
	t.Helper()
	next := make(chan string, 1)
	description := "node: {command: x}\noperations: {order: {request: POST /orders, retries: 1, " + keys + "}}"
	system, node := open(t, description, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if text := <-next; strings.HasPrefix(text, "/") {
			http.Redirect(w, r, text, http.StatusFound)
		} else {
			fmt.Fprint(w, text)
		}
	}))
	call := application.Call{Name: "order", Seed: 1}
	for i, response := range responses {
		text, isRetry := strings.CutPrefix(response, "retry:")
		if !isRetry {
			call.Key = fmt.Sprint("key.", i)
		}
		next <- text
		switch r := system.(application.Server).Perform(t.Context(), node, call, func() {}); {
		case r.Outcome == cluster.Acknowledged:
			letters += "a"
		case r.Outcome != cluster.Unknown || !strings.Contains(r.Err.Error(), "reports an error"):
			t.Fatalf("%s: %+v", response, r)
		case r.Mismatch:
			letters += "d"
		default:
			letters += "u"
		}
	}
	return letters
}

func TestErrorWithTheStatusOfASuccess(t *testing.T) {
	t.Parallel()
	const data, failure, form = `{"data":{}} `, `{"errors":[1]} `, "ok: [2xx, 302]"
	usual := strings.Repeat(data, 3)
	for name, c := range map[string]struct{ keys, responses, want string }{
		"errors":                {"", usual + failure + `{"ok":false} ` + data, "aaauua"},
		"other successes":       {"", usual + `{"already":true} done {"data":{},"errors":[]}`, "aaaaaa"},
		"only errors":           {"", failure + failure, "uu"},
		"a usual error":         {"", data + failure + usual + failure, "adaaad"},
		"a lasting error":       {"", usual + strings.Repeat(failure, 11) + data + failure, "aaauuuuuuuuuudau"},
		"an error at a retry":   {"", usual + failure + "retry:" + failure, "aaaud"},
		"a condition":           {`expect: "true"`, usual + failure, "aaaa"},
		"words of a success":    {"ok: [data, errors]", usual + failure, "aaaa"},
		"back to the form":      {form, "/done /done /done /orders /orders/new /done?error=1 <form>", "aaauuuu"},
		"other redirects":       {form, "/welcome /posts/red /posts/blue /posts/green /orders/17", "aaaaa"},
		"usually to its own":    {form, "/welcome /orders /orders /orders", "aaaa"},
		"a page that has forms": {form, usual + "<form>", "aaaa"},
	} {
		if got := outcomesOf(t, c.keys, strings.Fields(c.responses)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
