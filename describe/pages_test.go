package describe_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"chaosctl/describe"
)

// TestPages lists the keys of services that return ten at a time in different ways.
func TestPages(t *testing.T) {
	t.Parallel()
	const keys, pageSize = 25, 10
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		from := 0
		switch number, _ := strconv.Atoi(query.Get("n")); r.URL.Path {
		case "/offset":
			from = number
		case "/page", "/strict":
			from = (number - 1) * pageSize
			if r.URL.Path == "/strict" && from >= keys {
				http.NotFound(w, r)
				return
			}
		case "/number": // which a float64 would round
			if number > 0 {
				from = number - 1<<60
			}
		case "/cursor", "/link":
			from, _ = strconv.Atoi(strings.Trim(query.Get("after"), "/+ "))
		}
		answer := map[string]any{"next": nil, "link": nil, "number": nil, "more": from+pageSize < keys, "scroll": "always the same"}
		items := []any{}
		for i := from; i < min(from+pageSize, keys); i++ {
			items = append(items, map[string]any{"key": fmt.Sprintf("s.%d", i), "value": i})
		}
		if from+pageSize < keys {
			answer["next"] = fmt.Sprintf("/+ %d", from+pageSize) // a text that must be escaped
			answer["number"] = 1<<60 + from + pageSize
			answer["link"] = fmt.Sprintf("http://%s/link?after=%d", r.Host, from+pageSize)
		}
		answer["items"] = items
		_ = json.NewEncoder(w).Encode(answer)
	})
	for name, test := range map[string]struct {
		readAll, problem string
		pages            int
	}{
		"offset":              {"{request: 'GET /offset?n={{.Offset}}', result: .items}", "", 3},
		"page number":         {"{request: 'GET /page?n={{.Page}}', result: .items}", "", 3},
		"404 after the last":  {"{request: 'GET /strict?n={{.Page}}', result: .items}", "", 3},
		"has more":            {"{request: 'GET /strict?n={{.Page}}', result: .items, next: .more}", "", 3},
		"long number":         {"{request: 'GET /number?n={{.Next}}', result: .items, next: .number}", "", 3},
		"constant scroll id":  {"{request: 'GET /offset?n={{.Offset}}&scroll={{.Next}}', result: .items, next: 'if .items == [] then null else .scroll end'}", "", 3},
		"cursor":              {"{request: 'GET /cursor?after={{.Next}}', result: .items, next: .next}", "", 3},
		"link":                {"{request: GET /link, result: .items, next: .link}", "", 3},
		"command":             {fmt.Sprintf("{command: 'curl -s \"http://%s/offset?n={{.Offset}}\"', result: .items}", address), "", 3},
		"wrong path":          {"{request: 'GET /strict?n={{.Page}}9', result: .items}", "response 404", 0},
		"ignored page number": {"{request: 'GET /other?n={{.Page}}', result: .items}", "key s.0 is on page 2 and on an earlier one", 0},
		"no path":             {"{request: GET /cursor, result: .items, next: '\"x\"'}", "insert it into the request as {{.Next}}", 0},
		"endless":             {"{request: 'GET /offset?n=30&after={{.Next}}', result: .items, next: '\"x\"'}", "the same page again: x", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			system, node := open(t, "node: {command: x}\nwrite: {request: PUT /}\nread_all: "+test.readAll, address)
			contents, err := system.ReadAll(t.Context(), node, "s")
			if test.problem != "" {
				if err == nil || !strings.Contains(err.Error(), test.problem) {
					t.Errorf("error %v, want %q", err, test.problem)
				}
				return
			}
			if err != nil || len(contents.Rows) != keys || contents.Pages != test.pages {
				t.Errorf("%d rows on %d pages, %v, want %d on %d", len(contents.Rows), contents.Pages, err, keys, test.pages)
			}
		})
	}
}

func TestOnlyReadAllHasPages(t *testing.T) {
	t.Parallel()
	_, err := describe.Parse("node: {command: x}\nwrite: {request: PUT /}\nread: {request: GET /, next: .x}", ".")
	if err == nil || !strings.Contains(err.Error(), "only read_all and invariants have pages") {
		t.Errorf("error %v", err)
	}
}
