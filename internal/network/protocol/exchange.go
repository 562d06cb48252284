package protocol

const (
	handshakeExchanges = 2
	numberedExchanges  = 6
)

// exchangeDecoder serves any protocol: an exchange begins whenever the client sends after the server did.
type exchangeDecoder struct {
	count     int
	isSending bool
}

func (d *exchangeDecoder) readClient(c *cursor) bool {
	c.take(len(c.rest()))
	d.reportSent(c)
	return true
}

func (d *exchangeDecoder) reportSent(c *cursor) {
	if d.isSending {
		c.skip()
		return
	}
	d.isSending = true
	d.count++
	c.request(Unknown, Request{Name: exchangeName(d.count), IsHandshake: d.count <= handshakeExchanges})
}

func (d *exchangeDecoder) readServer(c *cursor) bool {
	d.isSending = false
	c.take(len(c.rest()))
	c.respond(Response{ID: c.awaitedID, IsComplete: true})
	return true
}
