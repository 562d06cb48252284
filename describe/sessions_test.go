package describe_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"chaosctl/cluster"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

// webApp is an adapter for a handler that gets one request at a time.
type webApp struct {
	t      *testing.T
	system cluster.System
	node   cluster.NodeConfig

	mu       sync.Mutex
	requests []string // the URI and the cookies of each
}

func openApp(t *testing.T, description string, handle http.HandlerFunc) *webApp {
	t.Helper()
	if !strings.Contains(description, "node:") {
		description += "\nnode: {command: x}"
	}
	app := &webApp{t: t}
	app.system, app.node = open(t, description, serve(t, func(w http.ResponseWriter, r *http.Request) {
		app.mu.Lock()
		defer app.mu.Unlock()
		app.requests = append(app.requests, strings.TrimSpace(r.RequestURI+" "+r.Header.Get("Cookie")))
		handle(w, r)
	}))
	return app
}

func (a *webApp) perform(client int, name, key string) load.Result {
	return a.system.(application.Server).Perform(load.WithClient(a.t.Context(), client), a.node, application.Call{Name: name, Key: key, Seed: 1}, nil)
}

func (a *webApp) evaluate(name string) history.Evaluation {
	return a.system.(cycle.Auditor).Evaluate(a.t.Context(), a.node, name)
}

func (a *webApp) wantRequests(want ...string) {
	a.t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.requests, want) {
		a.t.Errorf("requests %q, want %q", a.requests, want)
	}
}

func TestEachClientLogsInOnceAndAfterA401(t *testing.T) {
	t.Parallel()
	logins := 0
	app := openApp(t, `
login: {request: "POST /login?u{{.Client}}", save: {token: '$headers["x-token"]'}}
headers: {Authorization: "Bearer {{.Values.token}}"}
operations: {o: "PUT /{{.Key}}"}`, func(w http.ResponseWriter, r *http.Request) {
		switch token := r.Header.Get("Authorization"); {
		case r.URL.Path == "/login":
			logins++
			w.Header().Set("X-Token", fmt.Sprint("token-", logins))
			w.Header().Set("Set-Cookie", fmt.Sprint("s=cookie", logins, "; Secure; Domain=shop.test"))
			w.WriteHeader(http.StatusSeeOther)
		case r.URL.Path == "/never", r.URL.Path == "/expired" && token == "Bearer token-1":
			w.WriteHeader(http.StatusUnauthorized)
		default:
			fmt.Fprint(w, token, " ", r.Header.Get("Cookie"))
		}
	})
	redactor := secret.NewRedactor().Learning()
	redactor.LearnFrom(app.system)
	app.perform(0, "o", "a")
	app.perform(1, "o", "b")
	if r := app.perform(0, "o", "expired"); r.Outcome != cluster.Acknowledged || !strings.Contains(r.Data, "Bearer [redacted] s=[redacted]") {
		t.Errorf("after a 401: %+v", r)
	}
	if r := app.perform(1, "o", "never"); r.Outcome != cluster.Refused {
		t.Errorf("after two: %+v", r)
	}
	app.wantRequests("/login?u0", "/a s=cookie1", "/login?u1", "/b s=cookie2",
		"/expired s=cookie1", "/login?u0", "/expired s=cookie3", "/never s=cookie2", "/login?u1", "/never s=cookie4")
	if got := redactor.Text("token-1 cookie4"); got != "[redacted] [redacted]" {
		t.Errorf("a log would keep %q", got)
	}
}

func TestRetryContinuesAtTheFailedStep(t *testing.T) {
	t.Parallel()
	carts := 0
	isRetry := map[string]bool{}
	app := openApp(t, `
operations:
  buy: {retries: 1, steps: [{request: POST /carts, save: {cart: .}}, "POST /pay/{{.Values.cart}}"]}
  tip: {retries: 1, request: POST /tip}
invariants:
  lists:
    request: GET /
    result: '[$acked, $unknown | map([.key, .values.cart, .attempts[0].response])] == [[["a", 1, "late"], ["c", null, "late"]], [["b", 2, null], ["c", null, null]]]'`,
		func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/carts" {
				carts++
				w.Header().Set("Set-Cookie", fmt.Sprint("c=", carts, "; Path=/pay"))
				fmt.Fprint(w, carts)
			} else if r.Method == http.MethodPost && !isRetry[r.URL.Path] {
				isRetry[r.URL.Path] = true
				w.WriteHeader(http.StatusGatewayTimeout)
				fmt.Fprint(w, "late")
			}
		})
	app.perform(0, "buy", "a")
	app.perform(0, "buy", "b")
	app.perform(1, "buy", "a")
	app.perform(0, "tip", "c")
	app.perform(0, "tip", "c")
	app.wantRequests("/carts", "/pay/1 c=1", "/carts", "/pay/2 c=2", "/pay/1 c=1", "/tip", "/tip")
	if e := app.evaluate("lists"); !e.Holds {
		t.Errorf("got %+v", e)
	}
}

func TestSavedValuesStayText(t *testing.T) {
	t.Parallel()
	app := openApp(t, `
operations:
  o:
    - {request: POST /, save: {id: .id, url: $headers.location, status: $status}}
    - {request: "GET /{{.Values.status}}/{{.Values.id}}", headers: {X-Id: "{{.Values.id}}"}}
    - GET {{.Values.url}}`, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "http://127.0.0.1:1/orders/7?full=1")
		fmt.Fprint(w, `{"id": "../a?b\r\nCookie: c"}`)
	})
	app.perform(0, "o", "k")
	app.wantRequests("/", "/200/%2E%2E%2Fa%3Fb%0D%0ACookie%3A%20c", "/orders/7?full=1")
}

func TestAfterStartWaitsForTheValuesOfSetup(t *testing.T) {
	t.Parallel()
	clusters := 0
	app := openApp(t, `
node:
  command: x
  setup: [{request: POST /init, save: {key: .}}, POST /mount]
  after_start: POST /unseal/{{.Values.key}}
  ready: GET /ready
operations: {o: "PUT /{{.Values.key}}"}`, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/init" {
			clusters++
			fmt.Fprint(w, clusters)
		}
	})
	start := func(hasRun bool) {
		app.node.HasRun = hasRun
		if err := cluster.CompleteStart(t.Context(), app.system, app.node, nil); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		app.system.(cluster.StartHooks).BeginCluster()
		start(false)
		if err := app.system.(cluster.Provisioner).Setup(t.Context(), app.node, nil); err != nil {
			t.Fatal(err)
		}
	}
	start(true)
	app.perform(0, "o", "k")
	app.wantRequests("/init", "/unseal/1", "/ready", "/mount", "/init", "/unseal/2", "/ready", "/mount", "/unseal/2", "/ready", "/2")
}

func TestThirdPartyGetsNoCredentials(t *testing.T) {
	t.Parallel()
	system, node := open(t, `
roles: {web: {command: x}, mail: {command: x, external: true}}
headers: {Authorization: secret}
operations: {o: [POST /, {at: mail, request: GET /, expect: . == "mail"}]}`,
		serve(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Set-Cookie", "s=1") }))
	node.Addresses[1] = serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "mail", r.Header.Get("Authorization"), r.Header.Get("Cookie"))
	})
	if r := (&webApp{t: t, system: system, node: node}).perform(0, "o", "k"); r.Outcome != cluster.Acknowledged {
		t.Errorf("got %+v", r)
	}
}
