// Package protocol finds the requests and responses in the bytes of a TCP connection, and names each request without its values.
// docs/reference/protocols.md lists the names and the limits.
package protocol

// The values of Request.Protocol.
const (
	HTTP       = "http"
	GRPC       = "grpc"
	PostgreSQL = "postgres"
	MySQL      = "mysql"
	Redis      = "redis"
	Unknown    = "tcp"
)

// Request is the beginning of a request. It is reported no later than with the byte that lets the server act on it, so withholding
// data[Offset:] prevents its effect.
type Request struct {
	ID          int    // counts from 1 on the connection
	Name        string // without values
	Protocol    string
	Offset      int  // where it begins in the data, or 0 if it began in earlier data
	IsHandshake bool // it sets the connection up
	IsRead      bool // it evidently changes nothing; a guess that is only good for priorities
}

// Response says that data[Start:End] is a part of the response to a request. No part is empty, and none follows a complete one.
//
// Interim responses, pushes and notifications are not reported, and neither are the first bytes of a message if the data ends before
// they show its kind. A response that ends with its connection is never complete. In an unknown protocol, the first data from the
// server counts as the complete response.
type Response struct {
	ID         int
	Start, End int
	IsComplete bool
}

// A decoder follows one protocol. Each call takes at least one byte from the cursor, or hands the connection to another decoder.
// It returns false if it does not understand the data.
type decoder interface {
	readClient(c *cursor) bool
	readServer(c *cursor) bool
}

// Conversation observes both directions of one TCP connection from its first byte, and detects the protocol from the content.
// The zero value is ready. It is not safe for concurrent use.
type Conversation struct {
	cursor cursor
}

// FromClient returns the requests that the client's next data reveals. Call it before the server gets the data.
func (c *Conversation) FromClient(data []byte) []Request {
	c.cursor.requests = nil
	c.cursor.decode(data, decoder.readClient)
	return c.cursor.requests
}

// FromServer returns the parts of responses in the server's next data. Call it before the client gets the data.
func (c *Conversation) FromServer(data []byte) []Response {
	c.cursor.responses = nil
	c.cursor.decode(data, decoder.readServer)
	return c.cursor.responses
}

// detector chooses the only decoder that the first byte allows. That decoder then checks the first message.
type detector struct{}

func (detector) readClient(c *cursor) bool {
	switch first := c.peek(); {
	case first == 0:
		c.decoder = &postgresDecoder{}
	case first == '*':
		c.decoder = &redisDecoder{command: redisValue{isCommand: true}}
	case isUpper(first):
		c.decoder = &httpDecoder{}
	case first == tlsHandshake:
		c.decoder = &tlsDecoder{}
	default:
		return false
	}
	return true
}

func (detector) readServer(c *cursor) bool {
	if c.peek() == 0 {
		c.decoder = newHTTP2Decoder(0)
	} else {
		c.decoder = &mysqlDecoder{}
	}
	return true
}
