package providerfeed_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/feed"
	"chaosctl/faults/proxy"
	"chaosctl/faults/proxy/providerfeed"
	"chaosctl/internal/input/opkey"
	"chaosctl/metrics/history"
)

// bank has the calls that a shop has made.
type bank struct {
	t           *testing.T
	transcripts []proxy.Transcript
	source      feed.Source
}

func newBank(t *testing.T) *bank {
	b := &bank{t: t}
	roles := history.Roles{{Name: "web", Count: 1, Serves: true}, {Name: "bank", Count: 1, External: true}}
	b.source = providerfeed.New(roles, func() (all []proxy.Transcript) {
		all, b.transcripts = b.transcripts, nil
		return all
	}).Follow()
	return b
}

// call takes a line that may have headers after it, and returns the changes, as in "+object POST /charges".
func (b *bank) call(line, body, status, response string) string {
	name, headers, _ := strings.Cut(line, "\n")
	if headers != "" {
		headers += "\r\n"
	}
	b.transcripts = append(b.transcripts, proxy.Transcript{
		Logged: proxy.Logged{Link: proxy.Link{From: 0, To: 1}, Name: name, Sent: time.Now(), Keys: opkey.Find([]byte(body), 16)},
		Input:  fmt.Appendf(nil, "%s HTTP/1.1\r\n%sContent-Length: %d\r\n\r\n%s", name, headers, len(body), body),
		Output: []byte("HTTP/1.1 " + status + "\r\n\r\n" + response),
	})
	changes, err := b.source.Take(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	var texts []string
	for _, c := range changes {
		text := map[feed.Class]string{feed.Object: "object", feed.Message: "message"}[c.Class]
		if c.New == nil {
			id, _, _ := strings.Cut(string(c.Old[strings.Index(string(c.Old), `"id":`):]), ",")
			text = "without " + id
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}

func TestWhatARepeatedRequestCreates(t *testing.T) {
	t.Parallel()
	// In a request or a response, NEW is another id each time, and SAME is one for each operation.
	const object, message = "object", "message"
	for name, c := range map[string]struct{ line, body, status, response, want string }{
		"a charge":                   {"POST /v1/charges", `amount=5`, "200 OK", `{"id": "NEW", "customer": {"id": "c1"}}`, object},
		"an idempotency key":         {"POST /v1/charges", `amount=5`, "201 Created", `{"id": "SAME", "request_id": "NEW"}`, ""},
		"a wrapped object":           {"POST /payments", ``, "200 OK", `{"id": "SAME", "data": {"id": "NEW"}}`, object},
		"a wrapped replay":           {"POST /payments", ``, "200 OK", `{"id": "NEW", "payment": {"id": "SAME"}}`, ""},
		"another name":               {"POST /pay", ``, "200 OK", `{"transactionId": "NEW", "paid": "yes"}`, object},
		"its replay":                 {"POST /pay", ``, "200 OK", `{"transactionId": "SAME", "meta": {"id": "NEW"}, "traceId": "NEW"}`, ""},
		"a bare id":                  {"POST /labels", ``, "200 OK", `NEW`, object},
		"a location":                 {"POST /labels", ``, "201 Created\r\nLocation: /labels/NEW", ``, object},
		"chunks":                     {"POST /labels", ``, "200 OK\r\nTransfer-Encoding: chunked", "7\r\n{\"id\":\"\r\nb\r\nNEW\"}\r\n0\r\n\r\n", object},
		"an id of the caller":        {"POST /charges", `{"id": "NEW"}`, "201 Created", `{"id": "NEW"}`, object},
		"an update":                  {"POST /charges", `{"id": "NEW"}`, "200 OK", `{"id": "NEW"}`, ""},
		"no id":                      {"POST /charges", ``, "201 Created", `{"ok": true}`, message},
		"a PUT":                      {"PUT /files", ``, "200 OK", ``, ""},
		"an error":                   {"POST /charges", ``, "402 Payment Required", `{"id": "NEW"}`, ""},
		"a declined card":            {"POST /charges", ``, "200 OK", `{"id": "NEW", "status": "declined"}`, ""},
		"a token endpoint":           {"POST /oauth/token", ``, "200 OK", `{"id": "NEW"}`, ""},
		"a login anywhere":           {"POST /connect", ``, "201 Created", `{"id": "NEW", "accessToken": "NEW"}`, ""},
		"a payment's token":          {"POST /payments", ``, "200 OK", `{"id": "NEW", "token": "NEW"}`, object},
		"the id of a CDN":            {"POST /prices", ``, "200 OK", `{"ok": true, "rayId": "NEW"}`, message},
		"a search":                   {"POST /v1/customers/search", ``, "200 OK", `{"id": "NEW", "hits": []}`, ""},
		"a list":                     {"POST /matches", ``, "200 OK", `{"request_id": "NEW", "hits": [{"id": "NEW"}]}`, message},
		"a query of JSON-RPC":        {"POST /rpc", `{"jsonrpc": "2.0", "method": "getBalance"}`, "200 OK", `{"id": "NEW", "result": {"id": "NEW"}}`, ""},
		"a replay in JSON-RPC":       {"POST /rpc", `{"jsonrpc": "2.0", "method": "pay"}`, "200 OK", `{"id": "NEW", "result": "SAME"}`, ""},
		"a change in JSON-RPC":       {"POST /rpc", `{"jsonrpc": "2.0", "method": "pay"}`, "200 OK", `{"id": 1, "result": "NEW"}`, object},
		"a query of GraphQL":         {"POST /graphql", `{"query": "{ offer { id } }"}`, "200 OK", `{"data": {"offer": {"id": "NEW"}}}`, ""},
		"a mutation of GraphQL":      {"POST /query", `{"query": "mutation { pay }"}`, "200 OK", `{"data": {"pay": {"receipt": {"id": "NEW"}}}}`, object},
		"a mail over HTTP":           {"POST /emails", ``, "200 OK", `{"id": "NEW"}`, message},
		"a queue":                    {"POST /", ``, "200 OK", `{"MessageId": "NEW"}`, message},
		"a mock without state":       {"POST /charges\nIdempotency-Key: SAME", ``, "200 OK", `{"id": "NEW"}`, ""},
		"a key in the body":          {"POST /charges", `{"idempotency_key": "SAME"}`, "200 OK", `{"id": "NEW"}`, ""},
		"a new key for each attempt": {"POST /charges\nIdempotency-Key: NEW", ``, "200 OK", `{"id": "NEW"}`, object},
		"a mock with one response":   {"POST /charges", ``, "200 OK", `{"id": "ch_1"}`, object},
		"the answer of a model":      {"POST /v1/responses", ``, "200 OK", `{"id": "NEW"}`, ""},
		"an SMS":                     {"POST /Accounts/AC1/Messages.json", ``, "201 Created", `{"sid": "NEW"}`, message},
	} {
		b := newBank(t)
		var got string
		for call, operation := range []int{1, 2, 2} {
			ids := strings.NewReplacer("NEW", fmt.Sprintf("new_%05d", call), "SAME", fmt.Sprint("same_", operation))
			got = b.call(ids.Replace(c.line), ids.Replace(c.body), ids.Replace(c.status), ids.Replace(c.response))
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTableHasItsMethodOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, body, response, want string }{
		{"POST /rpc pay", `{"jsonrpc": "2.0", "method": "pay"}`, `{"result": "ch_1"}`, "POST /rpc pay"},
		{"POST /graphql Buy", `{"query": "mutation Buy { pay { id } }"}`, `{"data": {"pay": {"id": "ch_1"}}}`, "POST /graphql pay"},
		{"POST / PutItem", `{}`, `{"id": "ch_1"}`, "POST / PutItem"},
	} {
		all := []proxy.Transcript{{
			Logged: proxy.Logged{Link: proxy.Link{To: 1}, Name: c.name},
			Input:  fmt.Appendf(nil, "POST %s HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s", strings.Fields(c.name)[1], len(c.body), c.body),
			Output: []byte("HTTP/1.1 200 OK\r\n\r\n" + c.response),
		}}
		roles := history.Roles{{Name: "web", Count: 1}, {Name: "bank", Count: 1}}
		objects := providerfeed.New(roles, func() []proxy.Transcript { return all }).Unfollowed()
		if len(objects) != 1 || objects[0].Route != "web → bank: "+c.want {
			t.Errorf("%s: got %+v", c.name, objects)
		}
	}
}

func TestWhatTakesAChargeBack(t *testing.T) {
	t.Parallel()
	const first, second = `without "id":"ch_1"`, `without "id":"ch_2"`
	for name, c := range map[string]struct{ line, body, status, want string }{
		"a refund with its id":  {"POST /refunds", `charge=ch_1`, "200 OK", first + ", object"},
		"a refund with its key": {"POST /refunds", `order=chaos-c1.1`, "200 OK", first + ", object"},
		"a refund with neither": {"POST /refunds", `order=17`, "200 OK", second + ", object"},
		"a refused refund":      {"POST /refunds", `charge=ch_1`, "400 Bad Request", ""},
		"a deletion":            {"DELETE /charges/ch_1", ``, "200 OK", first},
		"a new status":          {"PATCH /charges/ch_1", `{"status": "canceled"}`, "200 OK", first + ", object"},
		"a released hold":       {"DELETE /holds/7", ``, "200 OK", ""},
		"a receipt":             {"POST /receipts", `charge=ch_1`, "200 OK", "object"},
	} {
		b := newBank(t)
		b.call("POST /charges", "order=chaos-c1.1", "200 OK", `{"id": "ch_1"}`)
		b.call("POST /charges", "order=chaos-c1.2", "200 OK", `{"id": "ch_2"}`)
		if got := b.call(c.line, c.body, c.status, `{"id": "re_1"}`); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
