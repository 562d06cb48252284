// Package protocol finds the requests and responses in the bytes of a TCP connection, and names each request without its values.
// docs/reference/request-faults.md lists the names and the limits.
package protocol

// The values of Request.Protocol.
const (
	HTTP       = "http"
	GRPC       = "grpc"
	PostgreSQL = "postgres"
	MySQL      = "mysql"
	Redis      = "redis"
	AMQP       = "amqp"
	Kafka      = "kafka"
	NATS       = "nats"
	MongoDB    = "mongodb"
	SMTP       = "smtp"
	Unknown    = "tcp"
)

// A decoder follows one protocol. Each call takes at least one byte from the cursor, or hands the connection to another decoder.
// It returns false if it does not understand the data.
type decoder interface {
	readClient(c *cursor) bool
	readServer(c *cursor) bool
}

// An interactiveDecoder has responses that the server cannot finish on its own.
type interactiveDecoder interface {
	awaitsClient(r Request) bool
}

// Conversation observes both directions of one TCP connection from its first byte, and detects the protocol from the content.
// The zero value is ready. It is not safe for concurrent use.
type Conversation struct {
	cursor  cursor
	opening opening
	editor  responseEditor
}

// FromClient returns the requests that the client's next data reveals. Call it before the server gets the data.
func (c *Conversation) FromClient(data []byte) []Request {
	c.cursor.requests = nil
	c.cursor.signals = nil
	c.opening.observe(&c.cursor, data, false)
	c.cursor.decode(data, decoder.readClient)
	c.cursor.isInRequest = c.cursor.unreported() > 0
	return c.cursor.requests
}

// Signals returns the signals in the data of the last call of FromClient.
func (c *Conversation) Signals() []Signal { return c.cursor.signals }

// FromServer returns the parts of responses in the server's next data. Call it before the client gets the data.
func (c *Conversation) FromServer(data []byte) []Response {
	c.cursor.responses = nil
	c.opening.observe(&c.cursor, data, true)
	c.cursor.decode(data, decoder.readServer)
	return c.cursor.responses
}

// AwaitsClient reports whether the server may need more from the client to finish a request, such as the rows of a COPY.
func (c *Conversation) AwaitsClient(r Request) bool {
	d, ok := c.cursor.decoder.(interactiveDecoder)
	return ok && d.awaitsClient(r)
}

// IsOpaque reports whether the connection has only exchanges from now on, which do not show where a response ends.
func (c *Conversation) IsOpaque() bool {
	switch c.cursor.decoder.(type) {
	case *exchangeDecoder, *tlsDecoder:
		return true
	}
	return false
}

// IsHTTP1 reports whether the connection has carried a request of HTTP/1, and no other protocol since.
func (c *Conversation) IsHTTP1() bool {
	d, ok := c.cursor.decoder.(*httpDecoder)
	return ok && (c.cursor.lastID > 0 || d.unnamed != nil)
}

// Session returns the key by which Request.Cancels refers to this connection, or nothing.
func (c *Conversation) Session() string { return c.cursor.session }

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
