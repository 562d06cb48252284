package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"strconv"
	"sync"
	"time"
)

const (
	chunkSize         = 16 << 10
	maxValueSize      = 8 << 20
	retryDelay        = 100 * time.Millisecond
	heartbeatInterval = 500 * time.Millisecond
)

var errRestart = errors.New("the follower wants the snapshot from its start")

type proposal struct {
	entry
	done chan error
}

// primary orders the changes and sends them to the followers.
type primary struct {
	client    *http.Client
	store     *store
	proposals chan *proposal
	quorum    int

	mu      sync.Mutex
	stored  map[string]uint64 // the last entry of each node
	changed chan struct{}     // closed and replaced when stored changes
}

func startPrimary(s *store, addresses []string) *primary {
	p := &primary{
		client:    &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{}},
		store:     s,
		proposals: make(chan *proposal, 256),
		quorum:    len(addresses)/2 + 1,
		stored:    map[string]uint64{"self": s.Seq()},
		changed:   make(chan struct{}),
	}
	go p.commitLoop()
	for _, address := range addresses[1:] {
		go p.replicate(address)
	}
	return p
}

func (p *primary) advance(node string, seq uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stored[node] != seq {
		p.stored[node] = seq
		close(p.changed)
		p.changed = make(chan struct{})
	}
}

// wait reports whether that many nodes store seq in time.
func (p *primary) wait(seq uint64, copies int, limit time.Duration) bool {
	for timeout := time.After(limit); ; {
		p.mu.Lock()
		n := 0
		changed := p.changed
		for _, have := range p.stored {
			if have >= seq {
				n++
			}
		}
		p.mu.Unlock()
		if n >= copies {
			return true
		}
		select {
		case <-changed:
		case <-timeout:
			return false
		}
	}
}

func (p *primary) commitLoop() {
	for first := range p.proposals {
		group := []*proposal{first}
		for len(p.proposals) > 0 {
			group = append(group, <-p.proposals)
		}
		var entries []entry
		for i, g := range group {
			g.seq = p.store.Seq() + 1 + uint64(i)
			entries = append(entries, g.entry)
		}
		err := p.store.Append(entries)
		p.advance("self", p.store.Seq())
		for _, g := range group {
			g.done <- err
		}
	}
}

func (p *primary) change(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueSize))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	g := &proposal{entry{deleted: r.Method == http.MethodDelete, key: r.PathValue("key"), value: string(value)}, make(chan error, 1)}
	p.proposals <- g
	if err := <-g.done; err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	} else if !p.wait(g.seq, p.quorum, time.Second) {
		http.Error(w, "no follower confirmed", http.StatusServiceUnavailable)
		return
	}
}

func (p *primary) post(url string, body []byte) (seq uint64, err error) {
	request, err := http.NewRequestWithContext(context.Background(), http.MethodPost, "http://"+url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/octet-stream")
	r, err := p.client.Do(request)
	if err != nil {
		return 0, err
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if r.StatusCode == http.StatusConflict {
		return 0, errRestart
	}
	if err != nil {
		return 0, err
	}
	if r.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("status %d: %s", r.StatusCode, bytes.TrimSpace(text))
	}
	return strconv.ParseUint(string(text), 10, 64)
}

func (p *primary) replicate(address string) {
	var entries []entry
	isDown := false
	for {
		seq, err := p.post(address+"/repl/log", encode(entries...))
		if err == nil && seq > p.store.Seq() {
			err = fmt.Errorf("it is ahead, at seq %d", seq)
		}
		if err != nil {
			if !isDown {
				log.Printf("follower %s is down: %v", address, err)
			}
			entries = nil
			isDown = true
			time.Sleep(retryDelay)
			continue
		}
		if isDown {
			log.Printf("follower %s is back at seq %d of %d", address, seq, p.store.Seq())
			isDown = false
		}
		p.advance(address, seq)
		p.wait(seq+1, 1, heartbeatInterval)
		var ok bool
		entries, ok = p.store.Since(seq)
		if !ok {
			if err := p.sendSnapshot(address); err != nil {
				log.Printf("snapshot for %s failed: %v", address, err)
				time.Sleep(retryDelay)
			}
		}
	}
}

func (p *primary) sendSnapshot(address string) error {
	all, seq, err := p.store.Scan()
	if err != nil {
		return err
	}
	data := encode(all.sorted(false)...)
	log.Printf("sending snapshot at seq %d to %s: %d bytes", seq, address, len(data))
	for offset := 0; ; {
		end := min(offset+chunkSize, len(data))
		_, err := p.post(fmt.Sprintf("%s/repl/snapshot?seq=%d&offset=%d&size=%d", address, seq, offset, len(data)), data[offset:end])
		switch {
		case errors.Is(err, errRestart) || err == nil && end == len(data):
			return err
		case err == nil:
			offset = end
		default:
			time.Sleep(retryDelay)
		}
	}
}
