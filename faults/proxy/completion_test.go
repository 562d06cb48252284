package proxy_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/wait"
)

// site is a real server and client of HTTP/1 or HTTP/2, with a proxy between them.
type site struct {
	*proxy.Proxy
	client *http.Client
}

func newSite(t *testing.T, version int, handle http.HandlerFunc) site {
	protocols := &http.Protocols{}
	protocols.SetHTTP1(version == 1)
	protocols.SetUnencryptedHTTP2(version == 2)
	server := httptest.NewUnstartedServer(handle)
	server.Config.Protocols = protocols
	server.Start()
	t.Cleanup(server.Close)
	p, dial := relay(t, func(context.Context) (*net.TCPConn, error) {
		return net.DialTCP("tcp", nil, server.Listener.Addr().(*net.TCPAddr))
	})
	c := client(t, dial)
	c.Transport.(*http.Transport).Protocols = protocols
	return site{p, c}
}

func (s site) post(ctx context.Context, path string, body io.Reader) ([]byte, error) {
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://node"+path, body)
	response, err := s.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

func hitOnce(p *proxy.Proxy, pattern string, outcome proxy.Outcome) *proxy.ActiveRule {
	rule := proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: pattern, Outcome: outcome, Count: 1}
	if outcome == proxy.ResponseFailed {
		rule.Status = http.StatusBadGateway
	}
	return p.Apply(rule)
}

// commitLate begins its response, and commits later unless its connection ends.
func commitLate(commits *atomic.Int64) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, "working")
		w.(http.Flusher).Flush()
		if wait.Sleep(r.Context(), 20*time.Millisecond) {
			commits.Add(1)
		}
		io.WriteString(w, ", done")
	}
}

func TestServerFinishesBeforeTheOutcome(t *testing.T) {
	common := []proxy.Outcome{proxy.ResponseLost, proxy.ResponseHalved, proxy.ResponseHeld, proxy.ResponseSilent}
	for version, outcomes := range map[int][]proxy.Outcome{1: append(common, proxy.ResponseFailed), 2: common} {
		for _, outcome := range outcomes {
			t.Run(fmt.Sprint(version, " ", outcome), func(t *testing.T) {
				var commits atomic.Int64
				s := newSite(t, version, commitLate(&commits))
				rule := hitOnce(s.Proxy, "POST /jobs/17", outcome)
				bodies := make(chan []byte, 1)
				go func() {
					body, _ := s.post(t.Context(), "/jobs/17", nil)
					bodies <- body
				}()
				<-rule.FirstHit()
				if hit := rule.Result().Hits[0]; commits.Load() != 1 || hit.Response != "ok" || hit.Unfinished != "" || hit.Request != "POST /jobs/*" {
					t.Errorf("%d commits at the hit %+v", commits.Load(), hit)
				}
				rule.Remove(t.Context())
				if outcome == proxy.ResponseHeld && string(<-bodies) != "working, done" {
					t.Error("the late response has changed")
				}
			})
		}
	}
}

func TestServerFinishesBeforeAnErrorOnALink(t *testing.T) {
	var commits atomic.Int64
	s := newSite(t, 1, commitLate(&commits))
	injectSettings(t, s.Proxy, proxy.Settings{Kind: proxy.HTTPError, Failure: proxy.Failure{Status: 502, IsDelivered: true}})
	if body, err := s.post(t.Context(), "/", nil); !bytes.Contains(body, []byte("injected")) || commits.Load() != 1 {
		t.Errorf("%q, %v, %d commits", body, err, commits.Load())
	}
}

func TestEvidenceOfAServerThatWaits(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2, func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		io.Copy(io.Discard, r.Body)
	})
	rule := hitOnce(s.Proxy, "*", proxy.ResponseLost)
	body, sender := io.Pipe()
	defer sender.Close()
	go s.post(t.Context(), "/", body)
	<-rule.Done()
	if hit := rule.Result().Hits[0]; !strings.Contains(hit.Unfinished, "waiting for the client") || hit.Response != "" {
		t.Errorf("%+v", hit)
	}
}

func TestEndlessResponseEndsWithItsRule(t *testing.T) {
	s := newSite(t, 1, func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	rule := hitOnce(s.Proxy, "*", proxy.ResponseHalved)
	go s.post(t.Context(), "/", nil)
	for ticks := time.Tick(time.Millisecond); rule.Result().Count == 0; {
		<-ticks
	}
	if err := rule.Remove(t.Context()); err != nil || rule.Result().Unfinished != 1 {
		t.Errorf("%v, %+v", err, rule.Result())
	}
}

func TestCloseCompletesOnlyABodyWithoutFraming(t *testing.T) {
	for response, want := range map[string]string{"\r\nbody": "ok", "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n": ""} {
		p, dial := relay(t, listen(t, func(c *net.TCPConn) {
			defer c.Close()
			io.CopyN(io.Discard, c, int64(len(charge)))
			io.WriteString(c, "HTTP/1.1 200 OK\r\n"+response)
		}))
		rule := hitOnce(p, "*", proxy.ResponseLost)
		io.WriteString(connect(t, dial), charge)
		<-rule.Done()
		if hit := rule.Result().Hits[0]; hit.Response != want {
			t.Errorf("%q: %+v", response, hit)
		}
	}
}

func TestRefusalPassesAndAnErrorIsRecorded(t *testing.T) {
	s := newSite(t, 1, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/old" {
			http.Redirect(w, r, "/new", http.StatusTemporaryRedirect)
			return
		}
		w.WriteHeader(http.StatusConflict)
	})
	rule := hitOnce(s.Proxy, "*", proxy.ResponseLost)
	s.post(t.Context(), "/old", nil)
	if got := rule.Result(); got.Refusals != 1 || got.Hits[0].Request != "POST /new" || got.Hits[0].Response != "error" {
		t.Errorf("%+v", got)
	}
}

func TestHalfOfALargeResponse(t *testing.T) {
	content := bytes.Repeat([]byte("0123456789"), 300_000)
	for version := 1; version <= 2; version++ {
		for _, path := range []string{"/sized", "/streamed"} {
			s := newSite(t, version, func(w http.ResponseWriter, _ *http.Request) {
				if path == "/sized" {
					w.Header().Set("Content-Length", fmt.Sprint(len(content)))
				}
				io.Copy(w, io.LimitReader(bytes.NewReader(content), int64(len(content)))) // in many writes
			})
			hitOnce(s.Proxy, "*", proxy.ResponseHalved)
			got, err := s.post(t.Context(), path, nil)
			if percent := 100 * len(got) / len(content); err == nil || percent < 45 || percent > 55 || !bytes.HasPrefix(content, got) {
				t.Errorf("HTTP/%d %s: got %d %%, %v", version, path, percent, err)
			}
		}
	}
}

func TestLateResponseEndsWhenItsStreamIsCanceled(t *testing.T) {
	s := newSite(t, 2, func(http.ResponseWriter, *http.Request) {})
	rule := hitOnce(s.Proxy, "*", proxy.ResponseHeld)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	wait.AfterFunc(ctx, rule.FirstHit(), cancel)
	s.post(ctx, "/", nil)
	if _, err := s.post(t.Context(), "/", nil); err != nil || rule.Result().GaveUp != 1 {
		t.Errorf("%v, %+v", err, rule.Result())
	}
}
