package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// node is one process of the service. It decides which requests are executed.
type node struct {
	shape     shape
	number    int
	role      role
	isRestart bool
	started   time.Time

	table    *table
	broker   broker
	jobs     jobBoard
	members  members
	recorder *recorder

	limiter    tokenBucket
	requests   counter
	failedKeys counter
	listed     listCache
}

func openNode(s settings) (*node, error) {
	if s.seed < 0 {
		return nil, fmt.Errorf("seed %d must not be negative", s.seed)
	}
	n := &node{shape: draw(s.seed), number: s.number, started: time.Now()}
	roles := n.shape.roles
	if len(s.hosts) != len(roles) || s.number < 0 || s.number >= len(roles) {
		return nil, fmt.Errorf("seed %d has %d nodes, but the flags name node %d of %v", s.seed, len(roles), s.number, s.hosts)
	}
	n.role = roles[s.number]
	n.members = newMembers(s, roles)
	marker := filepath.Join(s.data, "started")
	_, err := os.Stat(marker)
	n.isRestart = err == nil
	if err := errors.Join(os.WriteFile(marker, nil, 0o644), syncFolder(s.data)); err != nil {
		return nil, err
	}
	if n.shape.mistake == dataOutside {
		if s.data, err = folderOutside(s, n.isRestart); err != nil {
			return nil, err
		}
	}
	n.table, err = openTable(s.data, n.shape.isSynced)
	if err != nil {
		return nil, err
	}
	n.broker.table = n.table
	n.recorder, err = openRecorder(s, n.isRestart)
	return n, err
}

// sample records the node's state, whether or not a client asks.
func (n *node) sample() {
	n.recorder.touchCanaries()
	if length := n.outage(); length > 0 {
		n.recorder.once(event{Outage: length})
	}
	standsIn := !n.shape.hasLeader || n.number != 0 && n.isLeader()
	if n.members.hasLost(n.role) && n.members.isConnected() && standsIn {
		n.recorder.once(event{TookOver: true})
	}
}

func (n *node) hasSymptom(s symptom) bool { return n.outage() > 0 && n.shape.defect.symptom == s }

func (n *node) startDelay() time.Duration {
	if n.hasSymptom(closedPort) {
		return n.outage()
	}
	return lengthIf(n.shows(slowStart, n.isRestart), harmlessDelay)
}

// isLeader may briefly hold on two nodes, which the order of rows does not depend on.
func (n *node) isLeader() bool {
	if !n.shape.hasFailover || n.hasSymptom(noElection) {
		return n.number == 0
	}
	return !n.members.isAlone() && n.members.isFirst()
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	name, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	result := n.handle(r.Context(), request{operation(name), key, string(body)})
	if n.shows(noKeepAlive, n.role.serves() && operation(name).isChange()) {
		w.Header().Set("Connection", "close")
	}
	w.WriteHeader(result.status)
	fmt.Fprint(w, result.body)
}

func (n *node) handle(ctx context.Context, r request) response {
	isClientChange := n.role.serves() && r.operation.isChange()
	switch {
	case isClientChange && n.shape.hasLeader && !n.isLeader():
		return response{http.StatusMisdirectedRequest, "not the leader"}
	case isClientChange && n.shows(readOnlyReplica, n.shape.isReadOnly(n.number)):
		return response{http.StatusForbidden, "read-only replica"}
	case n.withholds(r):
		return n.shape.defect.symptom.respond(ctx)
	case r.operation == opPing, r.operation == opReady:
		return success("")
	case r.operation == opRemember:
		n.listed.add(r.key, r.body)
		return success("")
	case r.operation == opLeader:
		return success(encode(n.isLeader()))
	case r.operation == opPull, r.operation == opPush, !n.role.serves():
		return n.execute(ctx, r)
	}
	return n.serveClient(ctx, r)
}

// serveClient gives no more service than the description promises, so that a test which demands too much fails.
func (n *node) serveClient(ctx context.Context, r request) response {
	if r.operation.isChange() && !n.shape.hasFailover && n.members.absence(n.role) > 0 {
		return unavailable("a peer is away")
	}
	if !n.shape.isCacheOptional && n.members.absence(cache) > 0 {
		return unavailable("the cache is away")
	}
	result, isFinal := n.applyHabits(ctx, r)
	if isFinal {
		return result
	}
	if n.role.holdsData() {
		return n.execute(ctx, r)
	}
	result = n.members.of(database)[0].call(ctx, r)
	if r.operation == opWrite && !result.isSuccess() {
		n.failedKeys.add(r.key)
	}
	if n.shape.mistake == cachedList && result.isSuccess() {
		result.body = n.remember(ctx, r, result.body)
	}
	return result
}

// remember passes a row on to the other front ends, so that each can list all of them without the database.
func (n *node) remember(ctx context.Context, r request, body string) string {
	switch {
	case r.operation.isChange():
		n.listed.add(r.key, r.body)
		for _, peer := range n.members.of(frontEnd) {
			peer.call(ctx, request{operation: opRemember, key: r.key, body: r.body})
		}
	case r.operation == opList:
		return n.listed.complete(body)
	}
	return body
}
