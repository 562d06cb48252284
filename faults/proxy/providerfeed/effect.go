package providerfeed

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/metrics/history"
)

// maxBody limits a body after its decompression.
const maxBody = 1 << 20

const deletions = `revoke|release|delete|remove`

// The last part of a route decides where the responses cannot: a search may get a new id, as a charge does. These patterns match the
// result of wordsOf.
var (
	// A query leaves nothing. That includes a login, telemetry, and the answer of a model.
	queryWords = anyWord(`search(es)?|query|queries|lookups?|look up|find|get|list|fetch|read|describe|status|check|validat\w+|verif\w+|` +
		`calculat\w+|estimates?|quotes?|rates|previews?|scores?|evaluate|predict\w*|recommend\w*|suggest\w*|autocomplete|geocode|translate|` +
		`completions|responses|embeddings|moderations|receive|poll|pull|dequeue|next|log ?(in|on)|sign ?in|auth|authenticat\w+|oauth|tokens?|` +
		`refresh|introspect|logs?|metrics?|traces?|spans?|track|telemetry|analytics|envelope|heartbeats?|pings?`)
	// A second message does little harm, and neither does a second session.
	messageWords  = anyWord(`e?mails?|sendmail|mailer|smtp|sms|messages?|sessions?|notif\w+|push|events?|publish|enqueue|queues?|topics?|put records?|sqs|sns`)
	undoWords     = anyWord(`refund(s|ed)?|cancel\w*|void(s|ed)?|revers\w+|revert|undo|rollback|compensat\w+|` + deletions)
	deletionWords = anyWord(deletions)

	idempotencyKey = regexp.MustCompile(`(?i)idempoten|^paypal-request-id$`)

	word       = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)
	token      = regexp.MustCompile(`[\w.-]+`)
	methodName = regexp.MustCompile(`^[A-Za-z][A-Za-z_./-]{0,40}$`)
	mutation   = regexp.MustCompile(`\bmutation\b`)
)

func anyWord(words string) *regexp.Regexp { return regexp.MustCompile(`\b(` + words + `)\b`) }

// wordsOf turns "createPayment_intents" into "create payment intents".
func wordsOf(name string) string {
	return strings.ToLower(strings.Join(word.FindAllString(name, -1), " "))
}

// nounOf turns the words of an action, such as "create charges", into "charge".
func nounOf(action string) string {
	return strings.TrimSuffix(action[strings.LastIndex(action, " ")+1:], "s")
}

// effect describes the change that a request has made at a provider. It is inferred from the request and its response.
type effect struct {
	kind        history.RepeatKind // empty if it creates nothing
	id          string             // of what it has created, now or earlier; empty if that is unknown
	route       string             // the name of the request, with the method in its body, as in JSON-RPC or GraphQL
	retryKey    string             // its idempotency key, if any
	request     any                // its body, as far as that has fields
	fingerprint string             // of the request without its headers
	action      string             // the words of its method, or of the last named part of its route
	isUndo      bool
	mayUndo     []string // the words of a request that may be the ids of objects which it takes back
}

// effectOf reports false for a request that the provider has refused, or that changes nothing that matters.
func effectOf(t proxy.Transcript, provider string) (_ effect, isChange bool) {
	if t.Protocol == protocol.SMTP {
		isMail := t.Name == "DATA" || t.Name == "BDAT LAST"
		return effect{kind: history.RepeatedMessage, route: t.Name}, isMail && bytes.HasPrefix(t.Output, []byte("2"))
	}
	x, isAccepted := readExchange(t)
	if !isAccepted {
		return effect{}, false
	}
	method, result, isQuery := x.unwrap()
	endpoint := x.withoutCall(t.Name)
	action := wordsOf(method)
	if method == "" {
		path := strings.TrimRight(strings.TrimPrefix(endpoint, x.request.Method), "/*")
		action = wordsOf(path[strings.LastIndex(path, "/")+1:])
	}
	if isQuery || queryWords.MatchString(action) || hasFailed(result) || x.grantsAccess(result) {
		return effect{}, false
	}
	text := x.request.RequestURI + " " + string(x.input)
	sum := sha256.Sum256([]byte(text))
	e := effect{action: action, fingerprint: string(sum[:]), request: x.fields, retryKey: x.retryKey()}
	e.route = strings.TrimSpace(endpoint + " " + method)
	e.isUndo = x.request.Method == http.MethodDelete || undoWords.MatchString(action)
	if e.isUndo || undoWords.MatchString(wordsOf(text)) { // as in {"status": "canceled"}
		e.mayUndo = token.FindAllString(text, -1)
	}
	e.kind, e.id = x.created(action, result)
	isMessage := messageWords.MatchString(action) || messageWords.MatchString(wordsOf(provider)) || x.isForQueue()
	if e.kind != "" && isMessage {
		e.kind = history.RepeatedMessage
	}
	return e, true
}

// exchange is a request of HTTP with its response.
type exchange struct {
	request       *http.Request
	response      *http.Response
	input, output []byte         // the bodies
	fields        map[string]any // of a request in JSON, or of a form
}

func readExchange(t proxy.Transcript) (x exchange, isAccepted bool) {
	var err error
	if x.request, err = http.ReadRequest(bufio.NewReader(bytes.NewReader(t.Input))); err != nil {
		return x, false
	}
	if x.response, err = http.ReadResponse(bufio.NewReader(bytes.NewReader(t.Output)), x.request); err != nil { //nolint:bodyclose // it is in memory
		return x, false
	}
	x.input = readBody(x.request.Body, x.request.Header)
	x.output = readBody(x.response.Body, x.response.Header)
	x.fields, _ = decode(x.input).(map[string]any)
	if x.fields == nil && strings.HasPrefix(x.request.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		x.fields = map[string]any{}
		form, _ := url.ParseQuery(string(x.input)) // It keeps the fields that are in order.
		for name := range form {
			x.fields[name] = form.Get(name)
		}
	}
	return x, x.response.StatusCode < http.StatusMultipleChoices
}

// retryKey returns the idempotency key in the headers or in the body, or "".
func (x exchange) retryKey() (key string) {
	for name := range x.request.Header {
		if idempotencyKey.MatchString(name) {
			key = max(key, x.request.Header.Get(name))
		}
	}
	for name, value := range x.fields {
		if idempotencyKey.MatchString(name) {
			key = max(key, scalar(value))
		}
	}
	return key
}

// readBody returns as much as a transcript has.
func readBody(body io.Reader, header http.Header) []byte {
	if header.Get("Content-Encoding") == "gzip" {
		plain, err := gzip.NewReader(body)
		if err != nil {
			return nil
		}
		body = plain
	}
	data, _ := io.ReadAll(io.LimitReader(body, maxBody))
	return data
}

// decode returns a body that is no JSON as a string.
func decode(body []byte) (value any) {
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if !json.Valid(body) || d.Decode(&value) != nil {
		return strings.TrimSpace(string(body))
	}
	return value
}

// withoutCall removes the operation of GraphQL or JSON-RPC from a name. A table is named by the field of a mutation instead, which stays
// the same if two operations of a client use it.
func (x exchange) withoutCall(name string) string {
	named, _ := protocol.Route(x.request.Method, x.request.RequestURI, x.input)
	plain, _ := protocol.Route(x.request.Method, x.request.RequestURI, nil)
	return strings.TrimSuffix(name, strings.TrimPrefix(named, plain))
}

// unwrap removes the envelope of JSON-RPC or GraphQL, which have one route for all their methods. The id of that envelope is no object.
func (x exchange) unwrap() (method string, result any, isQuery bool) {
	result = decode(x.output)
	envelope, _ := result.(map[string]any)
	query, hasQuery := x.fields["query"]
	text, _ := query.(string)
	data, _ := envelope["data"].(map[string]any)
	_, hasParams := x.fields["params"]
	switch {
	case hasQuery && !mutation.MatchString(text):
		return "", nil, true
	case (hasQuery || x.fields["variables"] != nil) && len(data) == 1:
		for name, value := range data {
			method, result = name, value
		}
	case hasParams || x.fields["jsonrpc"] != nil:
		method, _ = x.fields["method"].(string)
		result = envelope["result"]
	default:
		method, _ = x.fields["action"].(string)
	}
	if !methodName.MatchString(method) { // it is stored
		method = ""
	}
	return method, result, false
}

// isForQueue reports whether a response is that of SQS, SNS or the like, whose receivers must expect a message twice.
func (x exchange) isForQueue() bool {
	return bytes.Contains(x.output, []byte("MessageId"))
}
