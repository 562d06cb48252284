package protocol

import "encoding/binary"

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
	record      frameReader
	isEncrypted bool
}

func (d *tlsDecoder) readClient(c *cursor) bool {
	f := &d.record
	isWhole := f.readHeader(c, 5) && f.readBody(c, int(binary.BigEndian.Uint16(f.header[3:])), 0)
	if len(f.header) > 1 && f.header[0] == tlsHandshake && f.header[1] == tlsMajorVersion {
		c.obstacle = encrypted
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
