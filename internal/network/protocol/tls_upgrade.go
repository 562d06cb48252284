package protocol

import (
	"encoding/binary"
	"io"
	"regexp"
	"strings"
)

// Upgrade is the way in which a connection begins TLS.
type Upgrade struct {
	Protocol string // that has negotiated it, or Unknown
	Offset   int    // of the handshake in the client's data

	isGreeted bool     // the server speaks first
	requests  []string // that get a response before the handshake
	last      string   // precedes the handshake without a response
}

// IsImmediate reports whether the handshake is the first data of the connection.
func (u Upgrade) IsImmediate() bool { return !u.isGreeted && u.requests == nil }

// Repeat leads a new connection to the same server up to the handshake.
func (u Upgrade) Repeat(server io.ReadWriter) (err error) {
	if u.isGreeted {
		err = u.skipResponse(server)
	}
	for _, request := range u.requests {
		if err == nil {
			_, err = io.WriteString(server, request)
		}
		if err == nil {
			err = u.skipResponse(server)
		}
	}
	if err == nil {
		_, err = io.WriteString(server, u.last)
	}
	return err
}

// skipResponse relies on the fact that a short message arrives at once. Only SMTP has responses with several messages.
func (u Upgrade) skipResponse(server io.Reader) error {
	lastLine := regexp.MustCompile(`(^|\n)\d{3}( .*)?\r?\n$`)
	var response []byte
	for buffer := make([]byte, maxLine); ; {
		size, err := server.Read(buffer)
		response = append(response, buffer[:size]...)
		if err != nil || u.Protocol != SMTP || lastLine.Match(response) || len(response) > maxQuery {
			return err
		}
	}
}

// FindUpgrade reports whether the client's next data begins TLS. It decodes nothing.
func (c *Conversation) FindUpgrade(data []byte) (u Upgrade, isFound bool) {
	isHello := len(data) > 0 && data[0] == tlsHandshake && (len(data) == 1 || data[1] == tlsMajorVersion)
	switch d := c.cursor.decoder.(type) {
	case *tlsDecoder:
		switch d.inner.(type) {
		case *postgresDecoder:
			return Upgrade{Protocol: PostgreSQL, requests: []string{"\x00\x00\x00\x08" + postgresSSLRequest}}, isHello
		case *smtpDecoder:
			return Upgrade{Protocol: SMTP, isGreeted: true, requests: []string{"EHLO chaosctl.invalid\r\n", "STARTTLS\r\n"}}, isHello
		}
	case *mysqlDecoder:
		const header, size = "\x20\x00\x00\x01", 36 // of an SSLRequest
		request := string(data[:min(len(data), size)])
		isRequest := len(request) == size && strings.HasPrefix(request, header) && binary.LittleEndian.Uint16(data[len(header):])&mysqlSSL != 0
		return Upgrade{Protocol: MySQL, Offset: size, isGreeted: true, last: request}, isRequest && !c.opening.hasClientSent
	}
	return Upgrade{Protocol: Unknown, isGreeted: c.opening.isServer}, isHello && !c.opening.hasClientSent
}

// Decrypt follows FindUpgrade in place of its data. The conversation then gets the plain text of both sides.
func (c *Conversation) Decrypt() {
	switch d := c.cursor.decoder.(type) {
	case *tlsDecoder:
		c.cursor.decoder = d.inner
	case *mysqlDecoder:
		d.capabilities &^= mysqlSSL // the login repeats that flag
	}
	c.cursor.obstacle = 0
	c.cursor.hiddenExchanges = handshakeExchanges
}

// StayEncrypted follows FindUpgrade, and says why the conversation gets only the bytes of TLS.
func (c *Conversation) StayEncrypted(why Obstacle) { c.cursor.whyEncrypted = why }

// AimsAtTLSHandshake reports whether a pattern names an exchange that a decrypted connection lacks.
func AimsAtTLSHandshake(pattern string) bool {
	return AimsAtExchanges(pattern) && (Matches(pattern, exchangeName(1)) || Matches(pattern, exchangeName(handshakeExchanges)))
}
