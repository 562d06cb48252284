package server_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// confirmByID answers like the release b1b88a4, which also stores deletions and records.
func confirmByID(w http.ResponseWriter, p pushRequest) {
	ids := append(p.ids(), p.Deletions...)
	for _, r := range p.Records {
		if p.Node != "" && p.Events != nil && r.Origin != "" && r.Seq > 0 { // otherwise it ignores them
			ids = append(ids, r.ID())
		}
	}
	json.NewEncoder(w).Encode(map[string]any{"applied": len(ids), "skipped": 0, "ids": ids})
}

func (s *stubPeer) hasDeleted(id string) bool {
	return slices.ContainsFunc(s.received(), func(p pushRequest) bool { return slices.Contains(p.Deletions, id) })
}

func TestOldPeerConfirmsDeletionsAndLinks(t *testing.T) {
	t.Parallel()
	n, peer := newNode(t), newStubPeer(t, confirmByID)
	n.setPeers(2, convergenceTimeout, peer.URL)
	n.start(t)
	one, two := n.create(t, "one").id(t), n.create(t, "two").id(t)
	n.post(t, "/api/v1/links", map[string]any{"source_id": one, "target_id": two}).want(t, "link", 201, nil)
	n.remove(t, one).want(t, "delete", 200, nil)
	n.postText(t, "/api/v1/forget", `{"namespace":"n"}`).wantRefusal(t, "forget", peer.URL+" runs an older version", nil)
	n.create(t, "three").want(t, "create", 201, nil)
	if !peer.hasDeleted(one) || peer.hasDeleted(two) {
		t.Errorf("the peer received %+v, want only the acknowledged deletion", peer.received())
	}
}

// TestOldPeerKeepsRenamedMemory checks that the old title of a memory does not reach an old peer as a deletion of its id.
func TestOldPeerKeepsRenamedMemory(t *testing.T) {
	t.Parallel()
	n, other, old := newNode(t), newNode(t), newStubPeer(t, confirmByID)
	n.setPeers(2, convergenceTimeout, other.base, old.URL)
	other.setPeers(2, convergenceTimeout, n.base, old.URL)
	startAll(t, []*node{n, other})
	id := n.create(t, "one").id(t)
	n.put(t, id, map[string]any{"title": "renamed"}).want(t, "rename", 200, nil)
	other.shutDown(t)
	n.create(t, "last").want(t, "create", 201, nil)
	// A page of the log may have the old title without the new one.
	n.shutDown(t)
	n.interceptors.Send = changeMessages(func(m *replication.Changes) {
		m.Items = slices.DeleteFunc(slices.Clone(m.Items), func(i merge.Item) bool { return i.Name == "renamed" })
	})
	n.start(t)
	n.create(t, "after a restart").want(t, "create", 201, nil)
	if old.hasDeleted(id) {
		t.Error("the peer received a deletion of the memory")
	}
}

// TestPushOfRecords sends records as a node of the release b1b88a4 does.
func TestPushOfRecords(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	one, two, now := n.create(t, "one").id(t), n.create(t, "two").id(t), time.Now()
	link := memory.Link{SourceID: one, TargetID: two, Relation: "related_to", CreatedAt: memory.FormatTime(now)}.Record(now.UnixNano())
	subscription := memory.Subscription{ID: "s", URL: "https://a.example", Events: "*", CreatedAt: memory.FormatTime(now)}.Record(1)
	invalid := memory.Record{Kind: memory.KindLink, Key: "k", Timestamp: 1, Value: []byte("{}")}
	a := n.post(t, "/api/v1/sync/push", map[string]any{
		"sender_agent_id": "a", "memories": []any{}, "record_events": []memory.Record{subscription, invalid, link},
	})
	if ids, _ := a.decode(t)["ids"].([]any); len(ids) != 1 || ids[0] != link.ID() {
		t.Errorf("response %s, want only the id of the link", a.body)
	}
	if links := n.get(t, "/api/v1/links/"+one).body; !strings.Contains(string(links), two) {
		t.Errorf("links: %s", links)
	}
	if list := n.get(t, "/api/v1/subscriptions").body; strings.Contains(string(list), "a.example") {
		t.Errorf("subscriptions: %s", list)
	}
}

// TestUpgradedPeerGetsStream replaces an old peer without a failed push in between.
func TestUpgradedPeerGetsStream(t *testing.T) {
	t.Parallel()
	n, upgraded, old := newNode(t), newNode(t), newStubPeer(t, confirmByID)
	var target atomic.Pointer[string]
	target.Store(&old.URL)
	address := httptest.NewServer(&httputil.ReverseProxy{Transport: client.Transport, Rewrite: func(r *httputil.ProxyRequest) {
		to, _ := url.Parse(*target.Load())
		r.SetURL(to)
	}})
	t.Cleanup(address.Close)
	n.setPeers(2, convergenceTimeout, address.URL)
	upgraded.setPeers(2, convergenceTimeout, n.base)
	n.start(t)
	n.create(t, "one").want(t, "create", 201, nil)
	target.Store(&upgraded.base)
	upgraded.start(t)
	waitForMemories(t, convergenceTimeout/2, 1, n, upgraded)
}

// TestErrorsOfAGatewayAreNoOldPeer has a gateway answer the requests for a stream. The routes of old peers would lose concurrent
// updates, so a node may use them only if the gateway cannot carry a stream at all.
func TestErrorsOfAGatewayAreNoOldPeer(t *testing.T) {
	t.Parallel()
	for status, want := range map[int]int{502: 503, 429: 503, 404: 503, 403: 503, 501: 503, 426: 201} {
		t.Run(strconv.Itoa(status), func(t *testing.T) {
			t.Parallel()
			n, peer := newNode(t), newNode(t)
			to, _ := url.Parse(peer.base)
			proxy := &httputil.ReverseProxy{Transport: client.Transport, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(to) }}
			var isMended atomic.Bool
			gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Upgrade") != "" && !isMended.Load() {
					w.WriteHeader(status)
					return
				}
				proxy.ServeHTTP(w, r)
			}))
			t.Cleanup(gateway.Close)
			n.setPeers(2, map[int]time.Duration{503: 200 * time.Millisecond, 201: convergenceTimeout}[want], gateway.URL)
			peer.setPeers(2, convergenceTimeout, n.base)
			startAll(t, []*node{peer, n})
			n.create(t, "one").want(t, "create", want, nil)
			isMended.Store(true)
			waitForMemories(t, convergenceTimeout, 1, n, peer) // a refused create stays
		})
	}
}
