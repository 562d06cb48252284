package proxy

import (
	"context"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// apply gives a request its outcome. The chunk begins with the request or its response, and goes on unless the connection is detached.
func (h *hit) apply(next chunk) error {
	switch h.rule.rule.Outcome {
	case RequestLost:
		h.disconnect()
	case RequestHeld, RequestRaced:
		h.holdRequest()
	case RequestFailed:
		h.sendError()
	case ResponseLost:
		h.complete(next, discard)
		h.disconnect()
	case ResponseHalved:
		h.sendHalf(next)
		h.disconnect()
	case ResponseHeld:
		h.holdResponse(next)
	case ResponseSilent:
		h.complete(next, discard)
		return h.fallSilent()
	case ResponseFailed:
		h.complete(next, discard)
		h.sendError()
	}
	return nil
}

// holdRequest keeps a request beyond the timeout of its caller, so that a retry can overtake it.
func (h *hit) holdRequest() {
	stop := h.conn.requests.readAhead()
	defer stop()
	limit := time.After(h.rule.rule.Delay)
	if !h.hold(limit) {
		return
	}
	if h.rule.rule.EndsAtTimeout {
		limit = time.After(reactionTime)
	}
	h.sleep(limit)
}

func (h *hit) holdResponse(first chunk) {
	var withheld []chunk
	size := 0
	h.complete(first, func(next chunk) bool {
		withheld = append(withheld, next)
		size += len(next.data)
		return size < maxWithheld
	})
	h.conn.responses.putBack(withheld[1:]...)
	h.hold(nil)
}

func (h *hit) sendHalf(first chunk) {
	client := h.conn.client
	// A client that reads nothing must not keep the rule from ending.
	_ = client.SetWriteDeadline(time.Now().Add(longestCompletion))
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	wait.AfterFunc(ctx, h.rule.removed, func() { _ = client.SetWriteDeadline(time.Now().Add(answerTimeout)) })
	half := halver{client: client, id: h.request.ID}
	isFinished := h.complete(first, half.add)
	half.end(isFinished)
}

func (h *hit) fallSilent() error {
	h.resetServer()
	awaitEmpty(h.conn.client.TCPConn, unacknowledgedBytes) // the kernel would otherwise repeat earlier responses, and break the silence
	if err := ignorePackets(h.conn.client.TCPConn); err != nil {
		return err
	}
	h.hold(nil)
	return nil
}

// resetServer lets the server free its locks. The client learns nothing of that.
func (h *hit) resetServer() {
	h.conn.detach()
	reset(h.conn.server.TCPConn)
}

func (h *hit) disconnect() {
	h.resetServer()
	h.follow()
	if before := h.rule.rule.BeforeDisconnect; before != nil {
		before()
	}
	awaitEmpty(h.conn.client.TCPConn, unsentBytes) // a reset discards them
	if h.rule.rule.Closes {
		_ = h.conn.client.Close()
	}
	h.conn.lockedReset()
}

func (h *hit) sendError() {
	h.resetServer()
	h.follow()
	_ = sendHTTPError(h.conn, h.request, h.rule.rule.Status) // the client may have gone
}
