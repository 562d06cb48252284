package main

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
)

// execute runs a request on the node's own data.
func (n *node) execute(ctx context.Context, r request) response {
	readsData := r.operation == opRead || r.operation == opList || r.operation == opPoll || r.operation == opJob
	if n.isRestart && readsData {
		n.recorder.once(event{ReadBack: true})
	}
	if r.operation.isChange() || r.operation == opPush { // a power cut may precede the next tick
		n.recorder.touchCanaries()
	}
	switch r.operation {
	case opProduce, opPoll, opCommit:
		return n.executeOnLog(ctx, r)
	case opJob, opBacklog, opWork:
		return n.jobs.execute(r, n.table)
	case opPull, opPush:
		return n.executeForPeer(r)
	case opWrite, opDelete, opOrder, opReview:
		changed := newRow(r.key, r.body)
		changed.IsDeleted = r.operation == opDelete
		n.table.merge(changed)
		if !n.members.replicate(ctx, changed) {
			return unavailable("too few copies")
		}
		return success("{}")
	case opRead:
		if value, exists := n.table.get(r.key); exists {
			return success(value)
		}
		return response{http.StatusNotFound, "no such key"}
	case opList:
		return success(encode(n.table.values()))
	case opBrowse, opAudit:
		return success(encode(map[string]int{"rows": len(n.table.values())}))
	default:
		return badRequest("unknown operation")
	}
}

func (n *node) executeOnLog(ctx context.Context, r request) response {
	switch r.operation {
	case opProduce:
		if n.shows(boundedQueue, n.broker.backlog(r.key) >= maxBacklog) {
			return throttling.respond(ctx)
		}
		return success(encode(n.broker.produce(r.key, r.body)))
	case opPoll:
		return success(encode(n.broker.poll(r.key)))
	default:
		next, err := strconv.Atoi(r.body)
		if err != nil {
			return badRequest(err.Error())
		}
		n.broker.commit(r.key, next)
		return success("")
	}
}

func (n *node) executeForPeer(r request) response {
	if r.operation == opPull {
		position, err := strconv.ParseUint(r.key, 10, 31)
		if err != nil {
			return badRequest(err.Error())
		}
		return success(encode(n.table.since(int(position))))
	}
	var pushed row
	if err := json.Unmarshal([]byte(r.body), &pushed); err != nil {
		return badRequest(err.Error())
	}
	n.table.merge(pushed)
	n.recorder.once(event{Copied: true})
	return success("")
}
