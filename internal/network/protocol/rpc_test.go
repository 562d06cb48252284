package protocol_test

import (
	"fmt"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

func jsonPost(path, headers, body string) string {
	return fmt.Sprintf("POST %s HTTP/1.1\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n%s", path, headers, len(body), body)
}

func TestNamesOfCalls(t *testing.T) {
	checkNames(t, func(line string) []step {
		path, body, _ := strings.Cut(line, " ")
		steps := []step{sent(jsonPost(path, "", body))}
		r := lastRequest(t, steps...)
		if name, isRead := protocol.Route("POST", path, []byte(body)); name != r.Name || isRead != r.IsRead {
			t.Errorf("%s: Route returns %q and %v", line, name, isRead)
		}
		if !protocol.Matches("POST "+path, r.Name) {
			t.Errorf("the path alone does not match %q", r.Name)
		}
		return steps
	}, `
		/graphql {"query": "mutation PlaceOrder($a: In = {b: \")\"}) @live { place(a: $a) { id } }"} => POST /graphql PlaceOrder
		/graphql {"query": "query A { a } mutation Pay { pay }", "operationName": "Pay"} => POST /graphql Pay
		/graphql {"query": "mutation Pay { pay } query Cart { cart }", "operationName": "Cart"} => POST /graphql Cart (read)
		/graphql {"query": "# mutation\n{ alice: user(name: \"mutation {\") { id } }", "operationName": null} => POST /graphql user (read)
		/graphql {"query": "fragment F on P { a { b } query { c } } mutation { pay { ...F } }"} => POST /graphql pay
		/graphql {"operationName": "Cart", "extensions": {"persistedQuery": {}}} => POST /graphql Cart
		/graphql {"operationName": "Order_1736500000"} => POST /graphql Order_*
		/graphql [{"query": "{ cart }"}, {"query": "{ user }"}] => POST /graphql cart (read)
		/graphql [{"query": "{ cart }"}, {"query": "mutation { pay }"}] => POST /graphql cart
		/rpc [{"jsonrpc": "2.0", "method": "orders.create"}, {"jsonrpc": "2.0", "method": "pay"}] => POST /rpc orders.create
		/mcp {"jsonrpc": "2.0", "method": "tools/call"} => POST /mcp tools/call
		/rpc {"jsonrpc": "2.0", "method": "mail alice@example.com"} => POST /rpc *
		/api {"method": "card", "params": {}} => POST /api
		/query {"query": "mutation testing"} => POST /query
		/query {"query": "{app=\"shop\"}"} => POST /query
		/query {"query": "{\"match\": true}"} => POST /query
		/query {"query": {"match": "shoes"}} => POST /query
		/search {"query": "{shoes}"} => POST /search
		/audit {"operationName": "transfer"} => POST /audit
		/rpc [] => POST /rpc`)
}

func TestOnlyASmallCallAwaitsItsBody(t *testing.T) {
	head := func(path, headers string, size int) string {
		return strings.TrimRight(jsonPost(path, headers, strings.Repeat("x", size)), "x")
	}
	for data, want := range map[string]bool{
		head("/graphql", "", 9):                               true,
		head("/orders", "", 9):                                false,
		head("/graphql", "", 0):                               false,
		head("/graphql", "", 1<<20):                           false,
		head("/graphql", "Expect: 100-continue\r\n", 9):       false,
		head("/graphql", "Transfer-Encoding: chunked\r\n", 9): false,
		head("/", "X-Amz-Target: DynamoDB.PutItem\r\n", 9):    false,
	} {
		if got := protocol.AwaitsBody([]byte(data)); got != want {
			t.Errorf("%q: got %v", data, got)
		}
	}
}

func TestProceduresAreNoValues(t *testing.T) {
	var catalog protocol.Catalog
	procedures := strings.Fields("create update remove list count pay ship cancel refund archive")
	for _, procedure := range procedures {
		catalog.Add(lastRequest(t, httpLine("POST /trpc/shop."+procedure)...))
	}
	if got := catalog.Entries(); len(got) != len(procedures) {
		t.Errorf("got %+v", got)
	}
}
