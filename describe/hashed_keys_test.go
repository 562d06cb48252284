package describe_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/describe"
)

// The ids are fixed, because an existing service may still have the keys of an earlier release.
func TestAKeyHasOneUUIDAndOneNumber(t *testing.T) {
	t.Parallel()
	const want = `/ef3de79c-221c-4b0a-8c8b-a5b3a1bb79d4/8417432097813124 {"id": "ef3de79c-221c-4b0a-8c8b-a5b3a1bb79d4", "n": 8417432097813124}`
	requests := make(chan string, 1)
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- r.URL.Path + " " + string(body)
	})
	store, node := open(t, `node: {command: x}
read: GET /
write: {request: "PUT /{{uuid .Key}}/{{number .Key}}", body: '{"id": "{{.Key | uuid}}", "n": {{number .Key}}}'}
`, address)
	store.Write(t.Context(), node, cluster.Write{Namespace: "a b", Key: `"c"`}) // URLs and JSON escape it differently
	if got := <-requests; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAListNeedsMoreThanHashedKeys(t *testing.T) {
	t.Parallel()
	const hashed = "write: 'PUT /{{uuid .Key}}'\n"
	for rest, isValid := range map[string]bool{
		hashed + "read: GET /":                                                  true,
		hashed + "read_all: GET /":                                              false,
		hashed + "watch: {events: 'GET /{{.Position}}'}":                        false,
		"write: 'PUT /{{.Key | number}}'\nread_all: GET /":                      false,
		"write: {request: 'PUT /{{uuid .Key}}', body: '{{.Key}}'}\nread_all: x": true,
		"write: ['PUT /{{uuid .Key}}', 'PUT /{{.Key}}']\nread_all: GET /":       true,
	} {
		_, err := describe.Parse("node: {command: x}\n"+rest, ".")
		if isValid && err != nil || !isValid && !strings.Contains(fmt.Sprint(err), "only their uuid or number") {
			t.Errorf("%s: error %v", rest, err)
		}
	}
}
