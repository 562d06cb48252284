package proxy

import (
	"bytes"
	"errors"
	"net"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/protocol"
)

// errDetached means that a rule has ended the relaying, and decides what the client learns.
var errDetached = errors.New("detached by a rule")

// passRequests hands a chunk to deliver, and stops before each request that a rule hits.
func passRequests(c *conn, next chunk, deliver func([]byte) error) error {
	passed := 0
	for _, q := range next.requests {
		h := c.proxy.claim(c, q, false)
		if h == nil {
			continue
		}
		start := max(passed, q.Offset)
		err := h.precede(deliver, next.data[passed:start])
		if err == nil {
			err = h.affectRequest()
		}
		h.end()
		if err != nil {
			return err
		}
		passed = start
	}
	return deliver(next.data[passed:])
}

// passResponses sends data to the client, and stops before each response that a rule hits.
func passResponses(c *conn, data []byte, responses []response) error {
	send := func(part []byte) error {
		_, err := c.client.Write(part)
		return err
	}
	passed := 0
	for _, r := range responses {
		h := c.proxy.claim(c, r.request, true)
		if h == nil {
			continue
		}
		start := max(passed, r.Start)
		err := h.precede(send, data[passed:start])
		if err == nil {
			err = h.affectResponse(data[start:max(start, r.End)], r.IsComplete)
		}
		h.end()
		if err != nil {
			return err
		}
		passed = start
	}
	return send(data[passed:])
}

// precede sends the earlier messages of a pipeline. It resets a connection whose receiver reads nothing, which would keep the rule from
// ending. Silence loses these messages too, because the kernel would repeat them for lack of an acknowledgement.
func (h *hit) precede(send func([]byte) error, data []byte) error {
	if len(data) == 0 || h.rule.rule.Outcome == ResponseSilent {
		return nil
	}
	defer time.AfterFunc(answerTimeout, h.conn.lockedReset).Stop()
	return send(data)
}

// affectRequest returns nil if the request is to be delivered.
func (h *hit) affectRequest() error {
	switch h.rule.rule.Outcome {
	case RequestHeld:
		h.holdRequest()
		return nil
	case RequestFailed:
		return h.sendError()
	}
	return h.disconnect(nil)
}

// holdRequest keeps a request beyond the timeout of its caller, so that a retry can overtake it.
func (h *hit) holdRequest() {
	limit := time.After(h.rule.rule.Delay)
	if !h.hold(limit) {
		return
	}
	if h.rule.rule.EndsAtTimeout {
		limit = time.After(reactionTime)
	}
	h.sleep(limit)
}

// affectResponse gets the first part of a response, and returns nil if the client is to get it.
func (h *hit) affectResponse(data []byte, isComplete bool) error {
	switch h.rule.rule.Outcome {
	case ResponseHeld:
		h.hold(nil)
		return nil
	case ResponseFailed:
		return h.sendError()
	case ResponseHalved:
		return h.disconnect(firstHalf(h.request.Protocol, data, isComplete))
	case ResponseSilent:
		if err := ignorePackets(h.conn.client); err != nil {
			return err
		}
		h.detach()
		h.hold(nil)
		return errDetached
	}
	return h.disconnect(nil)
}

// firstHalf cuts an HTTP response within its body, if it has one. The caller has then seen the status of a success.
func firstHalf(protocolName string, data []byte, isComplete bool) []byte {
	_, body, hasHeader := bytes.Cut(data, []byte("\r\n\r\n"))
	hasBody := hasHeader && (len(body) > 0 || !isComplete)
	if protocolName == protocol.HTTP && hasBody {
		return data[:len(data)-len(body)+len(body)/2]
	}
	return data[:len(data)/2]
}

// detach resets the server's side of the connection, so that the server frees its locks. The client learns nothing of that.
func (h *hit) detach() {
	c := h.conn
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.isDetached = true
	c.hasFailed = true
	reset(c.server)
}

// sendLast detaches the connection, and sends its last data to the client.
func (h *hit) sendLast(data []byte) {
	h.detach()
	h.follow()
	_ = h.conn.client.SetWriteDeadline(time.Now().Add(answerTimeout))
	_, _ = h.conn.client.Write(data) // the client may have gone
}

func (h *hit) disconnect(last []byte) error {
	h.sendLast(last)
	if h.rule.rule.Closes {
		_ = h.conn.client.Close()
	}
	h.conn.lockedReset()
	return errDetached
}

// sendError leaves the close to the client, which may still be sending its body.
func (h *hit) sendError() error {
	method, _, _ := strings.Cut(h.request.Name, " ")
	h.sendLast(Failure{Status: h.rule.rule.Status}.response(requestLine{method: method}))
	_ = h.conn.client.CloseWrite()
	return errDetached
}

// ignorePackets keeps the kernel from acknowledging data and keep-alive probes, so that the timeouts of TCP expire at the other side. Only
// the segments that begin or end a connection still arrive.
func ignorePackets(c *net.TCPConn) error {
	const (
		flagsAt     = 13 // in the TCP header
		finSynRst   = 0x07
		wholePacket = 1 << 30
	)
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: flagsAt},
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: finSynRst, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: wholePacket},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	controlErr := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program)
	})
	return errors.Join(controlErr, err)
}
