package suite

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/network/protocol"
)

const (
	// searchedBytes is the beginning of a message in which names count, and mostFields bounds those of a call.
	searchedBytes = 16 << 10
	mostFields    = 200
)

var (
	// namingField matches a field of JSON or of a form whose value may later stand in a path.
	namingField    = regexp.MustCompile(`\b(?:id|slug|name|username|handle|key|code)(?:"\s*:\s*"|=)([\w.-]+)`)
	idempotencyKey = regexp.MustCompile(`(?i)idempoten`)
	idField        = regexp.MustCompile(`(?:^|_)ids?$|[a-z]I[dD]s?$`)
	// randomWord matches the words that have a digit, and are too long for an amount.
	randomWord = regexp.MustCompile(`[\w-]*\d[\w-]{5,}|[\w-]{5,}\d[\w-]*`)
)

// naming describes the calls of one run.
type naming struct {
	// isName has the words that the calls have given to objects. A test may draw a user name such as "harriet", which a path does not tell
	// from a fixed word. Each run would then have its own routes.
	isName map[string]bool
	sent   map[[sha256.Size]byte]bool
}

func newNaming() naming {
	return naming{isName: map[string]bool{}, sent: map[[sha256.Size]byte]bool{}}
}

func (n naming) learn(messages ...[]byte) {
	for _, message := range messages {
		for _, match := range namingField.FindAllSubmatch(message[:min(len(message), searchedBytes)], -1) {
			n.isName[string(match[1])] = true
		}
	}
}

func (n naming) describe(x *exchange) *Call {
	route, isRead := protocol.Route(x.request.Method, x.request.RequestURI, x.body)
	c := &Call{Exchange: x, IsRead: isRead}
	segments, sent := strings.Split(route, "/"), strings.Split(x.request.URL.Path, "/")
	for i := 1; i < min(len(segments), len(sent)); i++ {
		if i > 1 && n.isName[segments[i]] {
			segments[i] = "*"
		}
		if strings.Contains(segments[i], "*") {
			c.Fields = append(c.Fields, Field{sent[i-1] + "_id", sent[i]})
		}
	}
	c.Route = strings.Join(segments, "/")
	x.isRead = isRead
	c.addValues(x.request.URL.Query())
	c.addBody(x.body)
	for name := range x.request.Header {
		c.HasKey = c.HasKey || idempotencyKey.MatchString(name)
	}
	whole := sha256.Sum256(x.raw)
	c.Form = fmt.Sprint(n.sent[whole])
	n.sent[whole] = true
	for _, f := range c.Fields {
		c.HasKey = c.HasKey || idempotencyKey.MatchString(f.Name)
		if !idField.MatchString(f.Name) {
			c.Form += " " + f.Name + "=" + randomWord.ReplaceAllString(f.Value, "*")
		}
	}
	c.Form = fmt.Sprintf("%x", sha256.Sum256([]byte(c.Form)))
	return c
}

func (c *Call) addBody(body []byte) {
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	var value any
	switch {
	case decoder.Decode(&value) == nil && !decoder.More():
		c.add("", value)
	case len(body) > searchedBytes:
	case bytes.ContainsRune(body, '=') && !bytes.ContainsAny(body, " \n"):
		form, _ := url.ParseQuery(string(body)) // It returns the fields that it can read.
		c.addValues(form)
	case len(body) > 0:
		c.add("", string(body))
	}
}

func (c *Call) addValues(values url.Values) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		for _, value := range values[name] {
			c.add(name, value)
		}
	}
}

func (c *Call) add(name string, value any) {
	switch v := value.(type) {
	case nil:
	case map[string]any:
		for _, inner := range slices.Sorted(maps.Keys(v)) {
			c.add(inner, v[inner])
		}
	case []any:
		for _, item := range v {
			c.add(name, item)
		}
	default:
		if len(c.Fields) < mostFields {
			c.Fields = append(c.Fields, Field{name, fmt.Sprint(v)})
		}
	}
}
