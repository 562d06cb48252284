package protocol

import "fmt"

// Obstacle is a reason why a request lacks its proper name. The zero value is none.
type Obstacle int

// The obstacles. The exported ones are reasons for Conversation.StayEncrypted.
const (
	encrypted Obstacle = iota + 1
	Pinned
	ClientCertificate
	UnknownCaller
	UnknownKey
	compressed
	tooManyPending
	longQuery
	longHeaders
	unknownStatement
	tooManyNames
)

// String names the obstacle and its remedy.
func (o Obstacle) String() string {
	const hidden, orExchange = "TLS hides the names of requests", `, or aim at an exchange such as "exchange 3"`
	const turnOff = "turn it off for the test (sslmode=disable in PostgreSQL, --ssl-mode=DISABLED or sslMode=DISABLED in MySQL)"
	switch o {
	case encrypted:
		return hidden + ": " + turnOff + orExchange
	case Pinned:
		return hidden + ", because the caller pins its server's certificate: let it take that from SSL_CERT_FILE or NODE_EXTRA_CA_CERTS" + orExchange
	case ClientCertificate:
		return hidden + ", because the server asks for a client certificate: turn that off for the test" + orExchange
	case UnknownCaller:
		return hidden + ", because the caller may pin its server's certificate: if it does not, give the called role decrypt: true" + orExchange
	case UnknownKey:
		return hidden + ", because a login may be bound to the channel, and the server's key was not found: keep it in the node's folder, " +
			turnOff + orExchange
	case compressed:
		return "compression hides the names of requests: turn it off in the client of MySQL or MongoDB"
	case tooManyPending:
		return fmt.Sprintf("a connection has passed the limit of %d pending requests, which hides its later names: "+
			"send smaller batches, or use a new connection", MaxPending)
	case longQuery:
		return fmt.Sprintf("the limit of %d KiB hides the end of a query: aim at its first statement, or send its statements separately", maxQuery>>10)
	case longHeaders:
		return fmt.Sprintf("headers of HTTP/2 have passed the limit of %d KiB, which hides the later names of their connection: "+
			"send smaller ones", maxHTTP2Headers>>10)
	case unknownStatement:
		return fmt.Sprintf(`the limit of %d prepared statements on a connection hides the earlier ones: close unused ones, or aim at "EXECUTE"`,
			maxStatements)
	case tooManyNames:
		return fmt.Sprintf(`beyond the limit of %d names on a link, requests are listed as "*": name such a request in a fault of your own`, maxEntries)
	}
	return ""
}
