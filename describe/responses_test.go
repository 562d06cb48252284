package describe_test

import (
	"compress/gzip"
	"compress/zlib"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/unreadable"
	"chaosctl/internal/network/exchange"
	"chaosctl/runner/load/application"
)

func compress[W io.WriteCloser](newWriter func(io.Writer) W, text string) string {
	var out strings.Builder
	w := newWriter(&out)
	io.WriteString(w, text)
	w.Close()
	return out.String()
}

func TestResponsesAreDecodedOrUnreadable(t *testing.T) {
	t.Parallel()
	zipped := compress(gzip.NewWriter, "[1]")
	for name, test := range map[string]struct {
		encoding, body     string
		isOK, isUnreadable bool
	}{
		"gzip":             {encoding: "GZIP", body: zipped, isOK: true},
		"two encodings":    {encoding: "gzip, deflate", body: compress(zlib.NewWriter, zipped), isOK: true},
		"raw deflate":      {encoding: "deflate", body: compress(zlib.NewWriter, "[1]")[2:], isUnreadable: true},
		"charset":          {encoding: "UTF-8", body: "[1]", isOK: true},
		"mark":             {body: "\ufeff[1]", isOK: true},
		"UTF-16":           {body: "\xff\xfe[\x001\x00]\x00", isOK: true},
		"brotli":           {encoding: "br", body: "\x0b\x01\x80[1]\x03", isUnreadable: true},
		"stray name":       {encoding: "aws-chunked", body: "[1]", isOK: true},
		"untrue brotli":    {encoding: "br", body: "[1]", isOK: true},
		"untrue deflate":   {encoding: "deflate", body: "[1]", isUnreadable: true},
		"untrue on UTF-16": {encoding: "gzip", body: "\xff\xfe[\x001\x00]\x00", isUnreadable: true},
		"untrue gzip":      {encoding: "gzip, gzip, gzip, gzip, gzip", body: "[1]", isUnreadable: true},
		"stray layer":      {encoding: "gzip, aws-chunked", body: zipped, isOK: true},
		"line end":         {encoding: "gzip", body: zipped + "\n", isOK: true},
		"two members":      {encoding: "gzip", body: compress(gzip.NewWriter, "[1") + compress(gzip.NewWriter, "]"), isOK: true},
		"too large":        {encoding: "gzip", body: compress(gzip.NewWriter, strings.Repeat(" ", bounded.MaxAnswer+1)), isUnreadable: true},
		"too deep":         {body: strings.Repeat("[", 10_001) + strings.Repeat("]", 10_001), isUnreadable: true},
		"cut":              {encoding: "gzip", body: zipped[:len(zipped)-4]},
		"garbage":          {encoding: "gzip", body: strings.Repeat("x[", 10_001), isUnreadable: true},
		"wrong checksum":   {encoding: "gzip", body: zipped[:len(zipped)-1] + "x"},
	} {
		app := openApp(t, `
operations: {o: {request: PUT /, expect: length == 1}, blind: {request: PUT /, save: {status: $status}}}
invariants: {i: {request: GET /, result: length == 1}, stored: {request: HEAD /, result: 'all($acked[]; .response == [1])'}}`,
			func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Encoding", test.encoding)
				io.WriteString(w, test.body)
			})
		var reported error
		ctx := unreadable.WithHandler(t.Context(), func(err error) { reported = err })
		r := app.system.(application.Server).Perform(ctx, app.node, application.Call{Name: "o", Seed: 1}, nil)
		if (r.Outcome == cluster.Acknowledged) != test.isOK || (reported != nil) != test.isUnreadable {
			t.Errorf("%s: outcome %v, error %v, reported %v", name, r.Outcome, r.Err, reported)
		}
		if e := app.evaluate("i"); e.Holds != test.isOK || (e.Problem != "") != test.isUnreadable {
			t.Errorf("%s: %+v", name, e)
		}
		if test.encoding == "" {
			continue
		}
		if r := app.perform(0, "blind", "k"); r.Outcome != cluster.Acknowledged {
			t.Errorf("%s: a request that needs no body: %v", name, r.Err)
		}
		if e := app.evaluate("stored"); test.isUnreadable && e.Problem == "" {
			t.Errorf("%s: an invariant on the unread body: %+v", name, e)
		}
	}
}

func TestLinksToPages(t *testing.T) {
	t.Parallel()
	for link, pages := range map[string]int{
		`<?page=2>; rel="next"`:                                       2,
		`<orders?page=2> ; REL = "last next"`:                         2,
		`</x>; title="<y>; rel=next", <../v1/orders?page=2>;rel=next`: 2,
		`</x>; rel="next-archive"`:                                    1,
		`<mailto:a>; rel=next`:                                        0,
		`page two; rel=next`:                                          0,
	} {
		app := openApp(t, "operations: {o: PUT /}\ninvariants: {i: {request: GET /v1/orders, next: $headers.Link, result: all}}",
			func(w http.ResponseWriter, r *http.Request) {
				if r.RequestURI == "/v1/orders" {
					w.Header().Set("Link", link)
				}
				fmt.Fprintf(w, "[true, %v]", r.URL.Path == "/v1/orders")
			})
		if e := app.evaluate("i"); e.Pages != pages || e.Items != 2*pages || e.Holds != (pages > 0) || (e.Problem == "") != e.Holds {
			t.Errorf("%s: %+v", link, e)
		}
	}
}

func TestSavedLinkIsResolved(t *testing.T) {
	t.Parallel()
	app := openApp(t, `
operations:
  o:
    - {request: POST /orders/, save: {url: $headers.Location, id: $headers.LOCATION}}
    - GET /ids/{{.Values.id}}
    - GET {{.Values.url}}`, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Location", "7") })
	app.perform(0, "o", "k")
	app.wantRequests("/orders/", "/ids/7", "/orders/7")
}

func TestCookiesReturnAsInABrowser(t *testing.T) {
	t.Parallel()
	app := openApp(t, "operations: {o: [PUT /, PUT /]}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header()["Set-Cookie"] = []string{
			`a:b[0] = "x\054y" ; HttpOnly`, `j={"k": "ä"}`, "nameless", "other=1; PATH = /other",
			"gone=1", "gone=; Max-Age=0", "old=1; expires=Thu, 01-Jan-70 00:00:01 GMT",
			"kept=1; Max-Age=99999999999999999999; Expires=Thu, 01 Jan 1970 00:00:00 GMT",
		}
	})
	app.perform(0, "o", "k")
	app.wantRequests("/", `/ a:b[0]="x\054y"; j={"k": "ä"}; nameless; kept=1`)
}

func TestEmptyResponseBreaksAlways(t *testing.T) {
	t.Parallel()
	app := openApp(t, "operations: {o: {request: PUT /, always: .ok}}", func(http.ResponseWriter, *http.Request) {})
	var got exchange.Check
	ctx := exchange.WithChecks(t.Context(), func(c exchange.Check) { got = c })
	app.system.(application.Server).Perform(ctx, app.node, application.Call{Name: "o", Seed: 1}, nil)
	if !got.IsAlways || got.Err == nil {
		t.Errorf("got %+v", got)
	}
}

func TestAlwaysDoesNotOrderByTypes(t *testing.T) {
	t.Parallel()
	for balance, want := range map[string]struct{ isWrong, isUndecided bool }{
		`5`: {}, `-5`: {isWrong: true}, `"-5.00"`: {isUndecided: true}, `[-5]`: {isUndecided: true},
	} {
		app := openApp(t, "operations: {o: {request: PUT /, always: .balance >= 0}}", func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"balance": %s}`, balance)
		})
		var got exchange.Check
		ctx := exchange.WithChecks(t.Context(), func(c exchange.Check) { got = c })
		app.system.(application.Server).Perform(ctx, app.node, application.Call{Name: "o", Seed: 1}, nil)
		if !got.IsAlways || (got.Err != nil) != want.isWrong || strings.Contains(got.Problem, "tonumber") != want.isUndecided {
			t.Errorf("%s: got %+v", balance, got)
		}
	}
}
