package failure_test

import (
	"testing"

	"chaosctl/metrics/failure"
)

func TestCompare(t *testing.T) {
	t.Parallel()
	type scope = failure.Scope
	const commit = "api → db: COMMIT"
	at := func(request failure.Request) scope { return scope{Request: request} }
	for name, c := range map[string]struct {
		first, second scope
		signatures    [2]failure.Signature
		want, reverse failure.Relation
	}{
		"equal":              {first: at(commit), second: at(commit)},
		"unknown disk":       {first: scope{Disk: "intact"}, want: failure.Open, reverse: failure.Open},
		"unknown age":        {first: scope{Writes: "old"}, want: failure.Clearer, reverse: failure.Vaguer},
		"unknown role":       {first: scope{Role: "db"}, want: failure.Clearer, reverse: failure.Vaguer},
		"unknown request":    {first: at(commit), want: failure.Open, reverse: failure.Open},
		"outage of any":      {first: scope{Operation: "pay"}, want: failure.Open, reverse: failure.Open},
		"surplus or a loss":  {first: scope{Writes: "surplus"}, want: failure.Stricter, reverse: failure.Open},
		"surplus and a loss": {first: scope{Writes: "surplus"}, second: scope{Writes: "old"}, want: failure.OtherWrites},
		"other disk":         {first: scope{Disk: "intact"}, second: scope{Disk: "faulty"}, want: failure.OtherDisk},
		"other role":         {first: scope{Role: "db"}, second: scope{Role: "api"}, want: failure.OtherRole},
		"mask": {
			first: at("a → b: POST /orders/*"), second: at("a → b: POST /orders/new"), want: failure.Clearer, reverse: failure.Vaguer,
		},
		"whole link":        {first: at("a → b: *"), second: at("a → b: POST /orders/*/refund"), want: failure.Clearer, reverse: failure.Vaguer},
		"mask of one value": {first: at("a → b: POST /orders/*"), second: at("a → b: POST /orders/*/refund"), want: failure.OtherRequest},
		"mask of one part":  {first: at("a → b: SET order:*"), second: at("a → b: SET order:*:paid"), want: failure.OtherRequest},
		"operation of AWS":  {first: at("a → b: POST /"), second: at("a → b: POST / PutItem"), want: failure.Clearer, reverse: failure.Vaguer},
		"procedure of tRPC": {first: at("a → b: GET /trpc/*"), second: at("a → b: GET /trpc/a.b"), want: failure.Clearer, reverse: failure.Vaguer},
		"longer statement":  {first: at("a → b: SELECT FROM t"), second: at("a → b: SELECT FROM t FOR UPDATE"), want: failure.OtherRequest},
		"other link":        {first: at("a → b: *"), second: at("c → b: COMMIT"), want: failure.OtherRequest},
		"sender of a request": {
			first: scope{Operation: "pay", Request: commit}, second: at(commit), want: failure.Clearer, reverse: failure.Vaguer,
		},
		"all requests of one operation": {
			first: scope{Operation: "pay", Request: failure.AnyRequest}, second: at(commit),
			want: failure.Clearer | failure.Stricter, reverse: failure.Vaguer,
		},
		"operation named all": {
			first: scope{Operation: failure.Operation("all")}, second: scope{Operation: failure.AllOperations}, want: failure.OtherOperation,
		},
		"no function":    {signatures: [2]failure.Signature{"crash: boom (in f)", "crash: boom"}, want: failure.Reworded},
		"any message":    {signatures: [2]failure.Signature{"crash: * (in f)", "crash: boom (in f)"}, want: failure.Reworded},
		"other function": {signatures: [2]failure.Signature{"crash: * (in f)", "crash: boom (in g)"}, want: failure.OtherSignature},
		"other message":  {signatures: [2]failure.Signature{"crash: bang", "crash: boom"}, want: failure.OtherSignature},
	} {
		if c.reverse == 0 {
			c.reverse = c.want
		}
		first := failure.ID{Signature: c.signatures[0], Scope: c.first}
		second := failure.ID{Signature: c.signatures[1], Scope: c.second}
		if got, reverse := first.Compare(second), second.Compare(first); got != c.want || reverse != c.reverse {
			t.Errorf("%s: got %b and %b, want %b and %b", name, got, reverse, c.want, c.reverse)
		}
		if !first.Is(second, c.want) || c.want != 0 && first.Is(second, ^c.want) {
			t.Errorf("%s: Is disagrees with Compare", name)
		}
	}
}
