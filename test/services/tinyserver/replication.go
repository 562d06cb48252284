package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"time"
)

const (
	dialTimeout  = time.Second
	pullInterval = 100 * time.Millisecond // at least
	// The timeout of a pull is short, so that a node catches up soon after a partition. It grows on a slow link or a busy machine.
	minPullTimeout = 250 * time.Millisecond
	maxPullTimeout = 8 * time.Second
	// maxConnections to one peer keeps a node from burying a slow peer in requests.
	maxConnections = 16
)

type node struct {
	config
	defect  defect
	rows    *store
	client  *http.Client
	memory  peerMemory
	quitter quitter
}

type pushBody struct {
	Sender   string `json:"sender_agent_id"`
	Memories []row  `json:"memories"`
	DryRun   bool   `json:"dry_run"`
}

func newClient() *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: dialTimeout}).DialContext,
		MaxIdleConnsPerHost: maxConnections,
		MaxConnsPerHost:     maxConnections,
	}}
}

// replicate sends a row to every peer. It returns the number of copies once the write has its quorum, every
// peer has answered, or the quorum timeout has passed. Slower pushes continue until that timeout, even if the
// client disconnects.
func (n *node) replicate(ctx context.Context, r row) int {
	body, err := json.Marshal(pushBody{Sender: fmt.Sprintf("host:%d", n.port), Memories: []row{r}})
	if err != nil {
		return 1
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.quorumTimeout)
	acks := make(chan bool, len(n.peers))
	for _, peer := range n.peers {
		go func() { acks <- n.pushTo(ctx, peer, body) == nil }()
	}
	copies := 1
	waiting := len(n.peers)
	for waiting > 0 && copies < n.quorum {
		if <-acks {
			copies++
		}
		waiting--
	}
	go func() {
		defer cancel()
		for range waiting {
			<-acks
		}
	}()
	return copies
}

func (n *node) pushTo(ctx context.Context, peer string, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, peer+"/api/v1/sync/push", bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	var result struct {
		Applied, Skipped int
	}
	if err := n.do(request, &result); err != nil {
		return err
	}
	if result.Applied < 1 || result.Skipped > 0 {
		return fmt.Errorf("%s applied %d and skipped %d", peer, result.Applied, result.Skipped)
	}
	return nil
}

func (n *node) do(request *http.Request, result any) (err error) {
	if !n.quitter.allows(request.Host, request.Method == http.MethodGet) {
		return errQuit
	}
	if n.defect == forgetPeer {
		if n.memory.isLost(request.Host) {
			return errQuit
		}
		defer func() { n.memory.record(request.Host, err) }()
	}
	defer func() { n.quitter.record(n.defect, request.Host, err) }()
	response, err := n.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusServiceUnavailable {
		return errUnavailable
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answered %s", request.URL, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(result)
}

// pullPeriodically copies all rows of a peer, so that a row on one node reaches every node even if its
// coordinator died.
func (n *node) pullPeriodically(ctx context.Context, peer string) {
	for timeout, took := minPullTimeout, time.Duration(0); ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pullInterval):
		}
		if n.defect != fixedTimeout {
			timeout = min(max(minPullTimeout, 2*took), maxPullTimeout)
		}
		began := time.Now()
		_ = n.pull(ctx, peer, timeout) // the next one retries
		took = time.Since(began)
	}
}

func (n *node) pull(ctx context.Context, peer string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	url := fmt.Sprintf("%s/api/v1/sync/since?limit=%d&unless=%s", peer, maxSinceLimit, n.rows.digest())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	var page struct {
		Memories []row `json:"memories"`
	}
	if err := n.do(request, &page); err != nil {
		return err
	}
	return n.merge(page.Memories)
}

// merge stores the rows that are newer than the local ones.
func (n *node) merge(rows []row) error {
	var entries []entry
	for _, r := range rows {
		if n.rows.isNewer(r) {
			entries = append(entries, n.newEntry(r, false))
		}
	}
	if len(entries) == 0 {
		return nil
	}
	return n.rows.put(entries...)
}
