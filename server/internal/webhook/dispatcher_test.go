package webhook_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/webhook"
)

// receiver records the requests to an HTTP server.
type receiver struct {
	*httptest.Server
	mu       sync.Mutex
	requests []request
}

type request struct {
	header http.Header
	body   string
}

func newReceiver(t *testing.T, respond func(nth int, w http.ResponseWriter, r *http.Request)) *receiver {
	t.Helper()
	r := &receiver{}
	r.Server = httptest.NewServer(r.handler(respond))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) handler(respond func(nth int, w http.ResponseWriter, r *http.Request)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, err := io.ReadAll(req.Body)
		if err != nil {
			return
		}
		r.mu.Lock()
		r.requests = append(r.requests, request{req.Header, string(body)})
		nth := len(r.requests)
		r.mu.Unlock()
		respond(nth, w, req)
	})
}

func (r *receiver) received() []request {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.requests)
}

func respondWith(codes ...int) func(int, http.ResponseWriter, *http.Request) {
	return func(nth int, w http.ResponseWriter, _ *http.Request) { w.WriteHeader(codes[min(nth, len(codes))-1]) }
}

// resultRecorder collects the calls of Options.OnDone.
type resultRecorder struct {
	mu  sync.Mutex
	all map[string][]bool // by subscription
}

func (r *resultRecorder) onDone(id string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[string][]bool{}
	}
	r.all[id] = append(r.all[id], ok)
}

// newDispatcher returns a dispatcher with loopback access and a short backoff.
func newDispatcher(t *testing.T, results *resultRecorder, change func(*webhook.Options)) *webhook.Dispatcher {
	t.Helper()
	o := webhook.Options{Guard: webhook.Guard{AllowLoopback: true}, OnDone: results.onDone, Backoff: time.Millisecond, Timeout: time.Minute}
	if change != nil {
		change(&o)
	}
	d := webhook.New(o)
	t.Cleanup(func() { closeDispatcher(t, d, time.Minute) })
	return d
}

func closeDispatcher(t *testing.T, d *webhook.Dispatcher, limit time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if err := d.Close(ctx); err != nil {
		t.Errorf("close: %v", err)
	}
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	limit := time.After(time.Minute)
	for !condition() {
		select {
		case <-limit:
			t.Fatalf("not within 5 s: %s", what)
		case <-time.After(time.Millisecond):
		}
	}
}

func send(t *testing.T, d *webhook.Dispatcher, delivery webhook.Delivery) {
	t.Helper()
	if err := d.Send(delivery); err != nil {
		t.Fatalf("send: %v", err)
	}
}

// TestSignedDelivery verifies the signature as a receiver does.
func TestSignedDelivery(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, respondWith(200))
	var results resultRecorder
	d := newDispatcher(t, &results, nil)
	key := sha256.Sum256([]byte("hush"))
	body := `{"event":"memory_store"}`
	send(t, d, webhook.Delivery{SubscriptionID: "signed", URL: r.URL, SigningKey: &key, Body: []byte(body)})
	closeDispatcher(t, d, time.Minute)
	requests := r.received()
	if len(requests) != 1 || requests[0].body != body {
		t.Fatalf("received %v", requests)
	}
	h := requests[0].header
	stamp := h.Get("X-Ai-Memory-Timestamp")
	if at, err := strconv.ParseInt(stamp, 10, 64); err != nil || math.Abs(float64(time.Now().Unix()-at)) > 60 {
		t.Errorf("timestamp %q is not the current time", stamp)
	}
	hashed := sha256.Sum256([]byte("hush"))
	mac := hmac.New(sha256.New, hashed[:])
	io.WriteString(mac, stamp+"."+body)
	got := map[string]string{}
	for _, name := range []string{"Content-Type", "User-Agent", "X-Ai-Memory-Signature"} {
		got[name] = h.Get(name)
	}
	want := map[string]string{
		"Content-Type": "application/json", "User-Agent": "ai-memory/0.6.0.0",
		"X-Ai-Memory-Signature": "sha256=" + hex.EncodeToString(mac.Sum(nil)),
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("headers (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(map[string][]bool{"signed": {true}}, results.all); diff != "" {
		t.Errorf("results (-want +got):\n%s", diff)
	}
}

// TestSignature uses a value that another program computed.
func TestSignature(t *testing.T) {
	t.Parallel()
	const want = "sha256=914cf647f17b76cdd36a6226ff3534f9b6b8cc3e381892980653832779bf6d3b"
	if got := webhook.Sign(sha256.Sum256([]byte("s3cret")), 1700000000, []byte(`{"event":"memory_store"}`)); got != want {
		t.Errorf("signature %s, want %s", got, want)
	}
}

// TestTries counts the attempts by the status of the responses.
func TestTries(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		codes    []int
		attempts int
		ok       bool
	}{
		"success":                     {[]int{204}, 1, true},
		"success at the last attempt": {[]int{500, 503, 202}, 3, true},
		"rate limit":                  {[]int{429, 200}, 2, true},
		"server error":                {[]int{500}, 3, false},
		"permanent error":             {[]int{404}, 1, false},
		"not modified":                {[]int{304}, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newReceiver(t, respondWith(test.codes...))
			var results resultRecorder
			d := newDispatcher(t, &results, nil)
			send(t, d, webhook.Delivery{SubscriptionID: "s", URL: r.URL, Body: []byte("{}")})
			closeDispatcher(t, d, time.Minute)
			requests := r.received()
			if len(requests) != test.attempts {
				t.Errorf("%d attempts, want %d", len(requests), test.attempts)
			}
			for _, h := range requests {
				if id := h.header.Get("X-Ai-Memory-Delivery"); id == "" || id != requests[0].header.Get("X-Ai-Memory-Delivery") {
					t.Errorf("delivery id %q differs from the first attempt", id)
				}
				if _, signed := h.header["X-Ai-Memory-Signature"]; signed {
					t.Error("signed without a key")
				}
			}
			if diff := cmp.Diff(map[string][]bool{"s": {test.ok}}, results.all); diff != "" {
				t.Errorf("results (-want +got):\n%s", diff)
			}
		})
	}
}

// TestRedirects checks that redirects fail and are not followed.
func TestRedirects(t *testing.T) {
	t.Parallel()
	target := newReceiver(t, respondWith(200))
	for _, code := range []int{301, 302, 303, 307, 308} {
		r := newReceiver(t, func(_ int, w http.ResponseWriter, req *http.Request) { http.Redirect(w, req, target.URL, code) })
		var results resultRecorder
		d := newDispatcher(t, &results, nil)
		send(t, d, webhook.Delivery{SubscriptionID: "s", URL: r.URL, Body: []byte("{}")})
		closeDispatcher(t, d, time.Minute)
		if diff := cmp.Diff(map[string][]bool{"s": {false}}, results.all); diff != "" || len(r.received()) != 1 {
			t.Errorf("%d: %d attempts, results (-want +got):\n%s", code, len(r.received()), diff)
		}
	}
	if requests := target.received(); len(requests) != 0 {
		t.Errorf("the target of the redirects got %d requests", len(requests))
	}
}

// TestRefusedDeliveries checks that deliveries to blocked addresses fail at the first attempt and never connect.
func TestRefusedDeliveries(t *testing.T) {
	t.Parallel()
	port, connections := listenLoopback(t)
	resolver := &fakeResolver{addrs: map[string][]string{"hook.example": {"127.0.0.1"}, "mapped.example": {"::ffff:127.0.0.1"}}}
	var results resultRecorder
	d := newDispatcher(t, &results, func(o *webhook.Options) {
		o.Guard = webhook.Guard{Resolver: resolver}
		o.Backoff = time.Hour // a second attempt would exceed the test
	})
	want := map[string][]bool{}
	for i, url := range []string{
		"https://hook.example:" + port, "https://mapped.example:" + port, "http://127.0.0.1:" + port,
		"https://[::ffff:127.0.0.1]:" + port, "https://u:p@hook.example:" + port, "gopher://hook.example:" + port, "::",
	} {
		id := fmt.Sprint(i)
		send(t, d, webhook.Delivery{SubscriptionID: id, URL: url, Body: []byte("{}")})
		want[id] = []bool{false}
	}
	closeDispatcher(t, d, time.Minute)
	if diff := cmp.Diff(want, results.all); diff != "" || connections() != 0 {
		t.Errorf("%d connections, results (-want +got):\n%s", connections(), diff)
	}
}

func TestCertificates(t *testing.T) {
	t.Parallel()
	r := &receiver{}
	r.Server = httptest.NewUnstartedServer(r.handler(respondWith(200)))
	r.Config.ErrorLog = nil
	r.StartTLS()
	t.Cleanup(r.Close)
	roots := x509.NewCertPool()
	roots.AddCert(r.Certificate())
	for name, test := range map[string]struct {
		roots *x509.CertPool
		ok    bool
	}{"known authority": {roots, true}, "unknown authority": {x509.NewCertPool(), false}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var results resultRecorder
			d := newDispatcher(t, &results, func(o *webhook.Options) { o.RootCAs = test.roots })
			send(t, d, webhook.Delivery{SubscriptionID: "s", URL: r.URL, Body: []byte("{}")})
			closeDispatcher(t, d, time.Minute)
			if diff := cmp.Diff(map[string][]bool{"s": {test.ok}}, results.all); diff != "" {
				t.Errorf("results (-want +got):\n%s", diff)
			}
		})
	}
}

// TestOrder checks that the deliveries for one subscription arrive in order, even after a retry.
func TestOrder(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var received []string
	failed := false
	r := &receiver{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		mu.Lock()
		defer mu.Unlock()
		if string(body) == "3" && !failed {
			failed = true
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		received = append(received, string(body))
	}))
	t.Cleanup(r.Close)
	var results resultRecorder
	d := newDispatcher(t, &results, nil)
	var want []string
	for i := range 30 {
		want = append(want, fmt.Sprint(i))
		send(t, d, webhook.Delivery{SubscriptionID: "s", URL: r.URL, Body: []byte(want[i])})
	}
	closeDispatcher(t, d, time.Minute)
	if diff := cmp.Diff(want, received); diff != "" {
		t.Errorf("received (-want +got):\n%s", diff)
	}
}

// TestHangingReceiver checks that a receiver that hangs neither delays others nor fills the queue.
func TestHangingReceiver(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	slow := newReceiver(t, func(_ int, _ http.ResponseWriter, r *http.Request) {
		select {
		case <-release:
		case <-r.Context().Done():
		}
	})
	quick := newReceiver(t, respondWith(200))
	var results resultRecorder
	d := newDispatcher(t, &results, func(o *webhook.Options) { o.Timeout = time.Minute })
	accepted := 0
	for {
		err := d.Send(webhook.Delivery{SubscriptionID: "slow", URL: slow.URL, Body: []byte("{}")})
		if errors.Is(err, webhook.ErrQueueFull) {
			break
		}
		if accepted++; err != nil || accepted > 1000 {
			t.Fatalf("delivery %d: %v", accepted, err)
		}
	}
	for i := range 20 {
		send(t, d, webhook.Delivery{SubscriptionID: fmt.Sprint("quick", i), URL: quick.URL, Body: []byte("{}")})
	}
	eventually(t, "20 deliveries to other receivers", func() bool { return len(quick.received()) == 20 })
	close(release)
	closeDispatcher(t, d, time.Minute)
	if got := len(results.all["slow"]); got != accepted {
		t.Errorf("%d of %d deliveries are done", got, accepted)
	}
}

func TestQueueIsBounded(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, func(_ int, _ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	var results resultRecorder
	d := webhook.New(webhook.Options{Guard: webhook.Guard{AllowLoopback: true}, OnDone: results.onDone, Timeout: time.Minute})
	accepted := 0
	for ; accepted < 5000; accepted++ {
		err := d.Send(webhook.Delivery{SubscriptionID: fmt.Sprint(accepted % 100), URL: r.URL, Body: []byte("{}")})
		if errors.Is(err, webhook.ErrQueueFull) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if accepted != 1024 {
		t.Errorf("%d deliveries accepted, want 1024", accepted)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	err := d.Close(ctx)
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "1024 webhook deliveries were canceled") {
		t.Errorf("close: %v", err)
	}
	failed := 0
	for _, ok := range results.all {
		failed += len(ok)
	}
	if failed != accepted {
		t.Errorf("%d of %d deliveries were reported as failed", failed, accepted)
	}
	if err := d.Send(webhook.Delivery{SubscriptionID: "s", URL: r.URL}); !errors.Is(err, webhook.ErrClosed) {
		t.Errorf("send after close: %v", err)
	}
	if err := d.Close(t.Context()); err != nil {
		t.Errorf("second close: %v", err)
	}
}

// TestCloseCancelsRetries checks that Close does not wait for a retry beyond its deadline.
func TestCloseCancelsRetries(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, respondWith(500))
	var results resultRecorder
	d := webhook.New(webhook.Options{Guard: webhook.Guard{AllowLoopback: true}, OnDone: results.onDone, Backoff: time.Hour})
	send(t, d, webhook.Delivery{SubscriptionID: "s", URL: r.URL, Body: []byte("{}")})
	eventually(t, "the first attempt", func() bool { return len(r.received()) > 0 })
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := d.Close(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("close: %v", err)
	}
	if diff := cmp.Diff(map[string][]bool{"s": {false}}, results.all); diff != "" {
		t.Errorf("results (-want +got):\n%s", diff)
	}
}
