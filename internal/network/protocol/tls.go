package protocol

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// The types of TLS records.
const (
	tlsChangeCipherSpec = 20
	tlsHandshake        = 22
	tlsApplicationData  = 23
)

const tlsMajorVersion = 3

// tlsDecoder counts exchanges, but ends one at the client's first encrypted record, which is its Finished. A client of TLS 1.3 sends
// its first request without waiting. That request would belong to the handshake or not, depending on when the session tickets arrive.
type tlsDecoder struct {
	exchangeDecoder
	inner       decoder // that has negotiated TLS; nil once the handshake has begun
	record      frameReader
	isEncrypted bool
}

// encrypt hands a connection over whose current decoder has negotiated TLS, after a number of exchanges.
func (c *cursor) encrypt(exchanges int) *tlsDecoder {
	next := &tlsDecoder{exchangeDecoder: exchangeDecoder{count: exchanges}, inner: c.decoder}
	c.obstacle = cmp.Or(c.whyEncrypted, encrypted)
	c.decoder = next
	return next
}

func (d *tlsDecoder) readClient(c *cursor) bool {
	d.inner = nil
	f := &d.record
	isWhole := f.readHeader(c, 5) && f.readBody(c, int(binary.BigEndian.Uint16(f.header[3:])), 0)
	if len(f.header) > 1 && f.header[0] == tlsHandshake && f.header[1] == tlsMajorVersion {
		c.obstacle = cmp.Or(c.whyEncrypted, encrypted)
	}
	d.reportSent(c)
	switch kind := f.header[0]; {
	case kind < tlsChangeCipherSpec || kind > tlsApplicationData:
		c.decoder = &d.exchangeDecoder
	case !isWhole:
	case kind == tlsChangeCipherSpec:
		d.isEncrypted = true
	case kind == tlsApplicationData || d.isEncrypted:
		d.isSending = false
		c.decoder = &d.exchangeDecoder
	}
	return true
}

// BeforeTickets returns how many bytes of the client's next data complete a handshake of TLS 1.3, or 0. The server may then send session
// tickets, which look like a response. It decodes nothing.
func (c *Conversation) BeforeTickets(data []byte) int {
	current, isTLS := c.cursor.decoder.(*tlsDecoder)
	if !isTLS {
		return 0
	}
	d := *current
	d.record.header = slices.Clone(d.record.header)
	trial := cursor{decoder: &d, data: data}
	for trial.position < len(data) && trial.decoder == decoder(&d) {
		d.readClient(&trial)
	}
	if trial.decoder == decoder(&d) || d.record.header[0] != tlsApplicationData {
		return 0
	}
	return trial.position
}
