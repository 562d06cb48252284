package proxy

import (
	"errors"
	"net"
	"time"
)

// A stream works for streamInterval before it is reset, so that the nodes make progress.
const streamInterval = 100 * time.Millisecond

const (
	streamAnswerTime  = 20 * time.Millisecond // in which a node answers to a message
	maxReconnectTime  = time.Second
	maxReconnectDelay = 20 * time.Millisecond // between the first answer on the new connection and the late messages
)

// errReset means that a fault or the client ends a connection.
var errReset = errors.New("reset by a fault")

// spares reports whether a stream is too new for a reset. One that began during the fault gets its first message through, however late.
func (f *Fault) spares(c *conn) bool {
	isFirst := c.opened.After(f.began) && !c.hasSent.Swap(true)
	return isFirst || time.Since(c.opened) < streamInterval
}

// repeatStream delivers a message and drops the answer. The client must connect again and repeat the message.
func (f *Fault) repeatStream(c *conn, server *net.TCPConn, data []byte) ([]byte, error) {
	if f.spares(c) {
		return data, nil
	}
	c.dropAnswers(f)
	f.count(ConnectionsReset)
	if err := writeLast(server, data); err != nil {
		return nil, err
	}
	f.wait(streamAnswerTime, nil)
	return nil, errReset
}

// reorderStream resets the client's side of a connection. It delivers the data that it has received there after
// the client has connected again.
func (f *Fault) reorderStream(c *conn, server *net.TCPConn, data []byte) ([]byte, error) {
	if f.spares(c) {
		return data, nil
	}
	for len(c.requests) > 0 {
		next := <-c.requests
		data = append(data, next.data...)
	}
	c.dropAnswers(f)
	f.proxy.mu.Lock()
	reconnected := f.reconnected[c.link]
	if reconnected == nil {
		reconnected = make(chan struct{})
		f.reconnected[c.link] = reconnected
	}
	f.facts[ConnectionsReset]++
	f.proxy.mu.Unlock()
	reset(c.client)
	isLate := f.wait(maxReconnectTime, reconnected)
	f.wait(f.randomDelay(maxReconnectDelay), nil)
	err := writeLast(server, data)
	<-time.After(streamAnswerTime)
	switch {
	case !isLate:
	case c.answersHaveEnded(): // a server may fence off the earlier connections of a peer, which is the defense under test
		f.count(LateMessagesRefused)
	case err == nil:
		f.count(MessagesReordered)
	}
	return nil, errReset
}

// writeLast writes to a connection that is reset afterwards. It does not wait for a server that reads nothing.
func writeLast(server *net.TCPConn, data []byte) error {
	if err := server.SetWriteDeadline(time.Now().Add(streamAnswerTime)); err != nil {
		return err
	}
	_, err := server.Write(data)
	return err
}

// dropAnswers drops all further answers.
func (c *conn) dropAnswers(f *Fault) {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.droppedBy = f
}

func (c *conn) answersHaveEnded() bool {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	return c.hasEnded
}
