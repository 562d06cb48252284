package protocol

import (
	"bytes"
	"cmp"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	maxCallSize = 64 << 10 // bytes of a body that can name a request
	trpcPrefix  = "/trpc/"
)

var (
	graphQLText      = regexp.MustCompile(`"""(?s:.*?)"""|"(?:\\.|[^"\\])*"|#.*`)
	graphQLArguments = regexp.MustCompile(`\([^()]*\)|@\w+|,`)
	// graphQLOperation finds the type, the name and the first field. It skips an alias, which a client may derive from a value.
	graphQLOperation = regexp.MustCompile(`(?:^|\})\s*(?:(query|mutation|subscription)(?:\s+(\w+))?\s*)?\{\s*(?:\w+\s*:\s*)?(\w*)`)
)

// isCallEndpoint reports whether a route is a usual one for GraphQL or JSON-RPC. The proxy decides that before it has the body.
func isCallEndpoint(route string) bool {
	route = strings.ToLower(strings.TrimRight(route, "/*"))
	lastSegments := []string{"post ", "api", "gql", "mcp", "query", "v1", "v2", "v3"} // the first one is the root
	return strings.Contains(route, "graphql") || strings.Contains(route, "rpc") || slices.Contains(lastSegments, path.Base(route))
}

// rpcCall is the envelope of a call of GraphQL or JSON-RPC.
type rpcCall struct {
	Version       string `json:"jsonrpc"`
	Method        string `json:"method"`
	Query         string `json:"query"`
	OperationName string `json:"operationName"`
}

// withCall adds the operation or the method in the body of a POST, as in "POST /graphql PlaceOrder". A batch is named by its first call.
func withCall(r Request, body []byte) Request {
	if len(body) == 0 || len(body) > maxCallSize {
		return r
	}
	if !bytes.HasPrefix(bytes.TrimSpace(body), []byte("[")) {
		body = slices.Concat([]byte("["), body, []byte("]"))
	}
	var batch []rpcCall
	if json.Unmarshal(body, &batch) != nil || len(batch) == 0 {
		return r
	}
	isAtEndpoint := isCallEndpoint(r.Name)
	name, isRead := batch[0].name(isAtEndpoint)
	r.IsRead = isRead && !slices.ContainsFunc(batch[1:], func(c rpcCall) bool {
		_, isRead := c.name(isAtEndpoint)
		return !isRead
	})
	if name != "" {
		parts := strings.Split(name, "/") // as in tools/call
		for i, part := range parts {
			parts[i] = maskIdentifier(part)
		}
		r.Name += " " + strings.Join(parts, "/")
	}
	return r
}

// name returns "" for any other body. Away from a usual endpoint, a search for "{shoes}" or a lone operationName is not GraphQL.
func (c rpcCall) name(isAtEndpoint bool) (name string, isRead bool) {
	if c.Version != "" {
		return c.Method, false
	}
	if c.Query == "" && isAtEndpoint { // a persisted query does not show its type
		return c.OperationName, false
	}
	outline := graphQLArguments.ReplaceAllString(graphQLText.ReplaceAllString(c.Query, " "), " ")
	if !isAlphanumeric(outline, "_{}:. \t\r\n") {
		return "", false
	}
	for _, found := range graphQLOperation.FindAllStringSubmatch(outline, -1) {
		kind := found[1]
		declared := found[2]
		field := found[3]
		isSelected := c.OperationName == "" || c.OperationName == declared || declared == ""
		if !isSelected || kind == "" && (!isAtEndpoint || field == "") {
			continue
		}
		if kind == "mutation" { // It wins, because a field with the name query looks like an operation.
			return cmp.Or(c.OperationName, declared, field), false
		}
		name = cmp.Or(name, c.OperationName, declared, field)
		isRead = true
	}
	return name, isRead
}

// withoutBatch keeps the first procedure of a batch of tRPC, as in /trpc/user.byId,post.list.
func withoutBatch(urlPath string) string {
	if strings.Contains(urlPath, trpcPrefix) {
		urlPath, _, _ = strings.Cut(urlPath, ",")
	}
	return urlPath
}

// AwaitsBody reports whether some data is the head of a POST that gets its name from its body.
func AwaitsBody(data []byte) bool {
	isHead := bytes.HasPrefix(data, []byte("POST ")) && bytes.HasSuffix(data, []byte("\r\n\r\n"))
	return isHead && len(new(Conversation).FromClient(data)) == 0
}
