package proxy

import (
	"errors"
	"time"
)

// A stream works for streamInterval before it is reset, so that the nodes make progress.
const streamInterval = 100 * time.Millisecond

// streamAnswerTime is the time in which a node answers to a message.
const streamAnswerTime = 20 * time.Millisecond

// errReset means that a fault or the client ends a connection.
var errReset = errors.New("reset by a fault")

// spares reports whether a stream is too new for a reset. One that began during the fault gets its first message through, however late.
func (f *Fault) spares(c *conn) bool {
	isFirst := c.opened.After(f.began) && !c.hasSent.Swap(true)
	return isFirst || time.Since(c.opened) < streamInterval
}

// writeLast writes to a connection that is reset afterwards. It does not wait for a server that reads nothing.
func writeLast(server *side, data []byte) error {
	if err := server.SetWriteDeadline(time.Now().Add(streamAnswerTime)); err != nil {
		return err
	}
	_, err := server.Write(data)
	return err
}

// dropAnswers drops all further answers of a connection that the fault is about to reset.
func (f *Fault) dropAnswers(c *conn) {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	c.droppedBy = f
	f.facts[ConnectionsReset]++
}

func (f *Fault) countDropped(c *conn, answer chunk) {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if c.droppedBy == f {
		f.facts[AnswersDropped] += int64(len(answer.data))
	}
}

// resetNow resets a connection before Heal would count it again.
func (c *conn) resetNow() error {
	c.lockedReset()
	return errReset
}

func (c *conn) answersHaveEnded() bool {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	return c.hasEnded
}
