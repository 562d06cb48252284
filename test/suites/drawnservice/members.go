package main

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

// startTime is the time that a node may take to respond for the first time. A fault can begin before that.
const startTime = 500 * time.Millisecond

// member is another node, as heartbeats show it.
type member struct {
	number  int
	role    role
	host    string
	client  *http.Client
	created time.Time
	pulled  int // rows of its journal

	mu        sync.Mutex
	wasSeen   bool
	awaySince time.Time // the end of the first failed heartbeat; zero after a successful one
	wasLost   bool      // it has been away for a session timeout
}

// heartbeat also fetches a replica's new rows, which makes the replicas converge.
func (m *member) heartbeat(ctx context.Context, into *table) {
	ctx, cancel := context.WithTimeout(ctx, heartbeatTimeout)
	defer cancel()
	if m.role != replica {
		m.observe(m.call(ctx, request{operation: opPing}).isSuccess())
		return
	}
	received := m.call(ctx, request{operation: opPull, key: strconv.Itoa(m.pulled)})
	m.observe(received.isSuccess())
	if received.isSuccess() {
		var rows []row
		check(json.Unmarshal([]byte(received.body), &rows))
		into.merge(rows...)
		m.pulled += len(rows)
	}
}

func (m *member) observe(hasResponded bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case hasResponded:
		m.wasSeen = true
		m.awaySince = time.Time{}
	case m.awaySince.IsZero() && (m.wasSeen || time.Since(m.created) > startTime):
		m.awaySince = time.Now()
	}
}

func (m *member) state() (absence time.Duration, wasLost bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.awaySince.IsZero() {
		absence = time.Since(m.awaySince)
	}
	if heartbeatTimeout+absence > sessionTimeout {
		m.wasLost = true
	}
	return absence, m.wasLost
}

func (m *member) isPresent() bool {
	absence, _ := m.state()
	return absence == 0
}

// members is one node's view of the nodes that it depends on.
type members struct {
	self   int
	others []*member
}

func newMembers(s settings, roles []role) members {
	dialer := &net.Dialer{Timeout: callTimeout}
	client := &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, MaxIdleConnsPerHost: 16}}
	view := members{self: s.number}
	own := roles[s.number]
	for number, other := range roles {
		isNeeded := own.serves() && other != worker || own == worker && other == database
		if isNeeded && number != s.number {
			m := &member{number: number, role: other, host: s.hosts[number], client: client, created: time.Now()}
			view.others = append(view.others, m)
		}
	}
	return view
}

func (v members) of(r role) []*member {
	return slices.DeleteFunc(slices.Clone(v.others), func(m *member) bool { return m.role != r })
}

// absence returns the longest current absence in a role.
func (v members) absence(r role) time.Duration {
	var longest time.Duration
	for _, m := range v.of(r) {
		absence, _ := m.state()
		longest = max(longest, absence)
	}
	return longest
}

func (v members) hasLost(r role) bool {
	return slices.ContainsFunc(v.of(r), func(m *member) bool {
		_, wasLost := m.state()
		return wasLost
	})
}

// isConnected reports whether the node reaches its database, or a second replica.
func (v members) isConnected() bool {
	return slices.ContainsFunc(v.others, func(m *member) bool { return m.role.holdsData() && m.isPresent() })
}

func (v members) isAlone() bool { return !slices.ContainsFunc(v.others, (*member).isPresent) }

// isFirst reports whether all nodes with lower numbers are away.
func (v members) isFirst() bool {
	return !slices.ContainsFunc(v.others, func(m *member) bool { return m.number < v.self && m.isPresent() })
}

// replicate reports whether a majority has a row that this node has stored. Among three replicas, that takes one more copy.
func (v members) replicate(ctx context.Context, r row) bool {
	peers := v.of(replica)
	push := request{operation: opPush, body: encode(r)}
	responses := make(chan response, len(peers))
	for _, peer := range peers {
		go func() { responses <- peer.call(context.WithoutCancel(ctx), push) }()
	}
	for range peers {
		if received := <-responses; received.isSuccess() {
			return true
		}
	}
	return len(peers) == 0
}
