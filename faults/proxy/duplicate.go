package proxy

import (
	"context"
	"crypto/tls"
	"net"
	"time"
)

// maxRepeatDelay is the longest time between a request and its duplicate.
const maxRepeatDelay = 100 * time.Millisecond

// duplicator is the effect of DuplicateRequests.
type duplicator struct {
	passive
	*Fault
}

func (duplicator) aimsAt(m mark, d direction) bool { return d == toServer && m.isChange() }

func (f duplicator) onRequest(c *conn, next chunk) error {
	if next.isStream {
		return f.repeatStream(c, next.data)
	}
	whole := f.peekChange(c, next)
	if whole == nil {
		return nil
	}
	delay := f.randomDelay(maxRepeatDelay)
	f.tasks.Go(func() {
		f.wait(delay, nil)
		if c.sendAgain(whole) == nil {
			f.count(RequestsDuplicated)
		}
	})
	return nil
}

func (f duplicator) onResponse(c *conn, next chunk) error {
	f.countDropped(c, next)
	return nil
}

// repeatStream delivers a message and drops the answer. The client must connect again and repeat the message.
func (f duplicator) repeatStream(c *conn, data []byte) error {
	if f.spares(c) {
		return nil
	}
	f.dropAnswers(c)
	if err := writeLast(c.server, data); err != nil {
		return err
	}
	f.wait(streamAnswerTime, nil)
	return c.resetNow()
}

// sendAgain sends a request on a connection of its own and waits for the answer.
func (c *conn) sendAgain(request []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	socket, err := c.dial(ctx)
	if err != nil {
		return err
	}
	server := net.Conn(socket)
	if secure := c.server.secure.Load(); secure != nil {
		server = tls.Client(socket, secure.config)
	}
	defer func() { _ = server.Close() }()
	if err := server.SetDeadline(time.Now().Add(answerTimeout)); err != nil {
		return err
	}
	if _, err := server.Write(request); err != nil {
		return err
	}
	_, err = server.Read(make([]byte, 1))
	return err
}
