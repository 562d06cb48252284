package providers_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/metrics/history"
)

type handlers = map[string]func(*shop, order)

// kindsAfterFault runs an undisturbed order, and then one with three items under a fault. It also returns how long the observer has taken.
func kindsAfterFault(t *testing.T, h handlers) (kinds string, took time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s, o := newShop(h)
		s.Send(t.Context(), "order")
		s.hit("order", 3)
		began := time.Now()
		o.Finish(t.Context())
		took = time.Since(began)
		if result := o.Result(); result != nil {
			for _, r := range result.Repeats {
				kinds += string(r.Kind)
			}
		}
	})
	return kinds, took
}

// blindly repeats a call under a fault.
func blindly(call func(*shop, order)) func(*shop, order) {
	return func(s *shop, o order) {
		call(s, o)
		if o.isHit {
			s.loseResponse()
			call(s, o)
		}
	}
}

// inWorker is blindly for a job, which is repeated after a second.
func inWorker(call func(*shop, order)) func(*shop, order) {
	return func(s *shop, o order) {
		s.after(0, func() {
			call(s, o)
			if o.isHit {
				s.loseResponse()
				s.after(time.Second, func() { call(s, o) })
			}
		})
	}
}

func charge(s *shop, o order) { s.post(web, "/charges", o.key) }

func TestWhatARepeatedRequestCreates(t *testing.T) {
	t.Parallel()
	// In a request or a response, NEW is another id each time, and SAME is one for each operation.
	const object, message, unknown = history.RepeatedObject, history.RepeatedMessage, history.RepeatedRequest
	for name, c := range map[string]struct {
		line, body, status, response string
		want                         history.RepeatKind
	}{
		"a charge":              {"POST /v1/charges", `amount=5`, "200 OK", `{"id": "NEW", "customer": {"id": "c1"}}`, object},
		"an idempotency key":    {"POST /v1/charges", `amount=5`, "201 Created", `{"id": "SAME", "request_id": "NEW"}`, ""},
		"a wrapped object":      {"POST /payments", ``, "200 OK", `{"id": "SAME", "data": {"id": "NEW"}}`, object},
		"a wrapped replay":      {"POST /payments", ``, "200 OK", `{"id": "NEW", "payment": {"id": "SAME"}}`, ""},
		"another name":          {"POST /pay", ``, "200 OK", `{"transactionId": "NEW", "paid": "yes"}`, object},
		"its replay":            {"POST /pay", ``, "200 OK", `{"transactionId": "SAME", "meta": {"id": "NEW"}, "traceId": "NEW"}`, ""},
		"a bare id":             {"POST /labels", ``, "200 OK", `NEW`, object},
		"a location":            {"POST /labels", ``, "201 Created\r\nLocation: /labels/NEW", ``, object},
		"chunks":                {"POST /labels", ``, "200 OK\r\nTransfer-Encoding: chunked", "7\r\n{\"id\":\"\r\nb\r\nNEW\"}\r\n0\r\n\r\n", object},
		"an id of the caller":   {"POST /charges", `{"id": "NEW"}`, "201 Created", `{"id": "NEW"}`, object},
		"an update":             {"POST /charges", `{"id": "NEW"}`, "200 OK", `{"id": "NEW"}`, ""},
		"no id":                 {"POST /charges", ``, "201 Created", `{"ok": true}`, unknown},
		"a PUT":                 {"PUT /files", ``, "200 OK", ``, ""},
		"an error":              {"POST /charges", ``, "402 Payment Required", `{"id": "NEW"}`, ""},
		"a declined card":       {"POST /charges", ``, "200 OK", `{"id": "NEW", "status": "declined"}`, ""},
		"a token endpoint":      {"POST /oauth/token", ``, "200 OK", `{"id": "NEW"}`, ""},
		"a login anywhere":      {"POST /connect", ``, "201 Created", `{"id": "NEW", "accessToken": "NEW"}`, ""},
		"a payment's token":     {"POST /payments", ``, "200 OK", `{"id": "NEW", "token": "NEW"}`, object},
		"the id of a CDN":       {"POST /prices", ``, "200 OK", `{"ok": true, "rayId": "NEW"}`, unknown},
		"a search":              {"POST /v1/customers/search", ``, "200 OK", `{"id": "NEW", "hits": []}`, ""},
		"a list":                {"POST /matches", ``, "200 OK", `{"request_id": "NEW", "hits": [{"id": "NEW"}]}`, unknown},
		"a query of JSON-RPC":   {"POST /rpc", `{"jsonrpc": "2.0", "method": "getBalance"}`, "200 OK", `{"id": "NEW", "result": {"id": "NEW"}}`, ""},
		"a replay in JSON-RPC":  {"POST /rpc", `{"jsonrpc": "2.0", "method": "pay"}`, "200 OK", `{"id": "NEW", "result": "SAME"}`, ""},
		"a change in JSON-RPC":  {"POST /rpc", `{"jsonrpc": "2.0", "method": "pay"}`, "200 OK", `{"id": 1, "result": "NEW"}`, object},
		"a query of GraphQL":    {"POST /graphql", `{"query": "{ offer { id } }"}`, "200 OK", `{"data": {"offer": {"id": "NEW"}}}`, ""},
		"a mutation of GraphQL": {"POST /query", `{"query": "mutation { pay }"}`, "200 OK", `{"data": {"pay": {"receipt": {"id": "NEW"}}}}`, object},
		"a mail over HTTP":      {"POST /emails", ``, "200 OK", `{"id": "NEW"}`, message},
		"a queue":               {"POST /", ``, "200 OK", `{"MessageId": "NEW"}`, message},
	} {
		got, took := kindsAfterFault(t, handlers{"order": blindly(func(s *shop, o order) {
			s.newID()
			ids := strings.NewReplacer("NEW", fmt.Sprintf("new_%05d", s.objects), "SAME", fmt.Sprint("same_", o.number))
			s.exchange(web, c.line, ids.Replace(c.body), ids.Replace(c.status+"\n\n"+c.response)).Keys = []string{o.key}
		})})
		if got != string(c.want) || c.want != object && took > 0 {
			t.Errorf("%s: got %q after %v, want %q", name, got, took, c.want)
		}
	}
}

func TestDuplicatesAreFound(t *testing.T) {
	t.Parallel()
	for name, h := range map[string]handlers{
		"without a key":        {"order": blindly(func(s *shop, _ order) { s.post(web, "/charges", "anybody") })},
		"in a worker":          {"order": inWorker(func(s *shop, o order) { s.post(worker, "/charges", o.key) })},
		"in a worker's thread": {"order": inWorker(charge)},
		"by equal requests":    {"order": inWorker(func(s *shop, o order) { s.post(worker, "/charges", o.number) })},
		"repeated after the response": {"order": func(s *shop, o order) {
			if charge(s, o); o.isHit {
				s.loseResponse()
				s.after(time.Second, func() { charge(s, o) })
			}
		}},
		"beside renewals": {"order": blindly(charge), "renew": func(s *shop, _ order) { charge(s, s.orders["chaos-c1.0"]) }},
		"one of several items": {"order": func(s *shop, o order) {
			for range o.items - 1 {
				charge(s, o)
			}
			blindly(charge)(s, o)
		}},
		"a second refund": {"order": func(s *shop, o order) {
			id := s.post(web, "/charges", o.key)
			blindly(func(s *shop, _ order) { s.post(web, "/refunds", id) })(s, o)
		}},
		"beside a released hold": {"order": func(s *shop, o order) {
			blindly(charge)(s, o)
			if o.isHit {
				s.exchange(web, "DELETE /holds/*", "", "200 OK\n\n{}").Keys = []string{o.key}
			}
		}},
		"with the usual refund": {"order": func(s *shop, o order) {
			blindly(charge)(s, o)
			s.post(web, "/refunds", fmt.Sprint("ob_", s.objects))
		}},
	} {
		if got, _ := kindsAfterFault(t, h); got != string(history.RepeatedObject) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestCorrectShopsHaveNoDuplicates(t *testing.T) {
	t.Parallel()
	refundsLater := func(subject func(order, string) any) func(*shop, order) {
		return func(s *shop, o order) {
			blindly(charge)(s, o)
			if id := fmt.Sprint("ob_", s.objects); o.isHit {
				s.after(3*time.Second, func() { s.post(worker, "/refunds", subject(o, id)) })
			}
		}
	}
	var tick func(s *shop, subject string)
	tick = func(s *shop, subject string) {
		s.post(web, "/charges", subject)
		s.after(5*time.Millisecond, func() { tick(s, subject) })
	}
	for name, h := range map[string]handlers{
		"a charge for each item": {"order": func(s *shop, o order) {
			for range o.items {
				charge(s, o)
			}
		}},
		"sometimes two": {"order": func(s *shop, o order) {
			if charge(s, o); o.number%20 == 1 {
				charge(s, o)
			}
		}},
		"a later refund by id":     {"order": refundsLater(func(_ order, id string) any { return id })},
		"a later refund by key":    {"order": refundsLater(func(o order, _ string) any { return o.key })},
		"a later refund by number": {"order": refundsLater(func(o order, _ string) any { return o.number })},
		"each charge is refunded": {"order": blindly(func(s *shop, o order) {
			s.post(web, "/refunds", s.post(web, "/charges", o.key))
		})},
		"a route only for errors": {"order": func(s *shop, o order) {
			if o.isHit {
				s.post(web, "/tickets", o.key)
				s.post(web, "/tickets", o.key)
			}
		}},
		"equal jobs": {"order": func(s *shop, _ order) { s.after(0, func() { s.post(worker, "/charges", "anybody") }) }},
		"equal jobs by chance": {"order": func(s *shop, o order) {
			s.after(0, func() { s.post(worker, "/charges", o.items%2) })
		}},
		"a subscription": {"order": func(s *shop, o order) {
			if o.number < 2 {
				tick(s, o.key)
			}
		}},
		"the job of an earlier order": {"order": func(s *shop, o order) {
			s.after(0, func() { s.post(web, "/charges", o.number) })
			if o.isHit {
				s.post(web, "/charges", "earlier")
				s.post(web, "/charges", "even earlier")
			}
		}},
	} {
		if got, _ := kindsAfterFault(t, h); got != "" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestOnlyOneAttemptCounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, o := newShop(handlers{"order": charge})
		s.Send(t.Context(), "order")
		s.run("order", order{key: s.hit("order", 1).Key, isRetry: true})
		if !o.Check(t.Context()) || o.Result().Compared != 1 {
			t.Errorf("got %+v", o.Result())
		}
	})
}

func TestRenewalOfAnOrderIsNoDuplicate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		bill := func(s *shop, key string) { s.after(0, func() { s.post(worker, "/charges", key) }) }
		s, o := newShop(handlers{
			"order": func(s *shop, o order) { bill(s, o.key) },
			"renew": func(s *shop, _ order) { bill(s, "chaos-c1.0") },
		})
		s.Send(t.Context(), "order")
		s.hit("renew", 1)
		if !o.Check(t.Context()) {
			t.Errorf("got %+v", o.Result())
		}
	})
}

func TestLaterDuplicatesOfAWorkerDoNotExcuseTheFirst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, o := newShop(handlers{"order": inWorker(func(s *shop, o order) { s.post(worker, "/charges", o.key) })})
		first := s.hit("order", 1)
		s.pass(500 * time.Millisecond)
		s.hit("order", 1)
		time.Sleep(time.Millisecond)
		s.faults[1] = history.FaultWindow{InjectStarted: time.Since(s.started)} // it has hit only the response
		s.pass(600 * time.Millisecond)
		o.Check(t.Context())
		d := o.Result().Duplicate()
		if d == nil || d.Key != first.Key || d.Found != 2 || d.Usual != 1 || d.Route != "worker → bank: POST /charges" {
			t.Fatalf("got %+v", d)
		}
		if d.Decided >= s.faults[1].InjectStarted {
			t.Errorf("the later fault is a suspect of %+v", d)
		}
	})
}

func TestKnownDuplicateHidesNoOtherRoute(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, o := newShop(handlers{"order": blindly(func(s *shop, o order) {
			s.post(web, "/accepted", o.key)
			charge(s, o)
		})})
		s.hit("order", 1)
		o.Check(t.Context())
		if d := o.Result().Duplicate(); d == nil || d.Route != "web → bank: POST /charges" {
			t.Errorf("got %+v", o.Result())
		}
	})
}
