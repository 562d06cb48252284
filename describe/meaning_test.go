package describe_test

import (
	"fmt"
	"net/http"
	"testing"

	"chaosctl/cluster"
)

const (
	acknowledged = "acknowledged"
	refused      = "refused"
	notFound     = "not found"
	notLeader    = "not leader"
	unknown      = "unknown"
)

// TestMeaningOfAnswers describes answers in several lists.
func TestMeaningOfAnswers(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		lists  string
		status int
		text   string
		want   string
	}{
		// defaults
		{"", 204, "", acknowledged},
		{"", 404, "", notFound},
		{"", 429, "", refused},
		{"", 307, "", unknown},
		// a list of the definition and a default
		{`refused: [quota]`, 200, "quota exceeded", refused},
		{`refused: [quota]`, 200, "stored", acknowledged},
		{`unknown: [timeout]`, 200, "timeout", unknown},
		{`unknown: [408]`, 408, "", unknown},
		{`not_leader: [replica]`, 200, "this is a replica", notLeader},
		{`not_found: [no key]`, 200, "no key", notFound},
		{`not_found: [""]`, 200, "\n", notFound},
		{`not_found: [""]`, 200, "stored", acknowledged},
		{`ok: [200, 404]`, 404, "", acknowledged},
		{`refused: [4xx]`, 404, "", notFound},
		{`refused: []`, 429, "", unknown},
		// two lists of the definition
		{`ok: [200], refused: [quota]`, 200, "quota exceeded", refused},
		{`ok: [stored], refused: [not stored]`, 200, "not stored", refused},
		{`ok: ["true"], refused: [200]`, 200, "false", refused},
		{`ok: ["true"], refused: [200]`, 200, "true", acknowledged},
		{`ok: [200], refused: [2xx]`, 200, "", acknowledged},
		{`ok: [2xx], refused: [202]`, 202, "", refused},
		{`refused: [error], unknown: [timeout]`, 200, "error: timeout", unknown},
		// words of success in an error
		{`ok: [ok]`, 400, "token expired", refused},
		{`ok: [ok]`, 500, "token expired", unknown},
	} {
		address := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(test.status)
			fmt.Fprint(w, test.text)
		})
		wantMeaning(t, address, "request: PUT /, "+test.lists, test.want)
	}
}

func TestMeaningOfCommands(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ script, lists, want string }{
		{"echo stored", "", acknowledged},
		{"exit 1", "", unknown},
		{"echo ERR quota", "refused: [ERR]", refused},
		{"echo ERR quota >&2", "refused: [ERR]", refused},
		{"echo ERR timeout", "ok: [0], unknown: [ERR]", unknown},
		{"echo stored with warnings", "ok: [stored], refused: [0]", acknowledged},
		{"exit 3", "refused: [3]", refused},
	} {
		wantMeaning(t, "10.0.0.1", `command: "sh -c '`+test.script+`'", `+test.lists, test.want)
	}
}

func wantMeaning(t *testing.T, address, operation, want string) {
	t.Helper()
	system, node := open(t, "node: {command: x}\nwrite: {"+operation+"}\nread_all: {request: GET /}\n", address)
	r := system.Write(t.Context(), node, cluster.Write{Namespace: "space", Key: "key"})
	got := map[cluster.Outcome]string{cluster.Acknowledged: acknowledged, cluster.Refused: refused, cluster.Unknown: unknown}[r.Outcome]
	switch {
	case r.NotFound:
		got = notFound
	case r.NotLeader:
		got = notLeader
	}
	if got != want {
		t.Errorf("%s: answer %d %q is %s, want %s", operation, r.Code, r.Body, got, want)
	}
}
