package protocol

import (
	"bytes"
	"slices"
	"strings"
)

// natsPublish names a PUB or an HPUB, and returns the subject of its response, or "". JetStream expresses all its requests as publishes.
func natsPublish(o *natsOperation) (r Request, reply string) {
	if o.verb == "PUB" && len(o.args) == 3 || len(o.args) == 4 {
		reply = o.args[1]
	}
	subject := o.args[0]
	parts := strings.Split(subject, ".")
	switch api := slices.Index(parts, "API"); {
	case strings.HasPrefix(subject, "$JS.ACK."):
		r = jetStreamAck(parts, o.payload)
	case parts[0] == "$JS" && api > 0:
		r = jetStreamCall(parts[api+1:])
		if strings.Contains(subject, ".CONSUMER.MSG.NEXT.") { // a pull only allows deliveries, and gets heartbeats meanwhile
			reply = ""
			r.IsRead = true
		}
	case len(parts) > 2 && (parts[0] == "$KV" || parts[0] == "$O"): // a bucket and a key
		r.Name = "PUB " + parts[0][1:] + "." + maskIdentifier(parts[1]) + ".*"
	default:
		r.Name = "PUB " + maskSubject(subject)
	}
	r.sent = "PUB " + subject
	return r, reply
}

func jetStreamAck(parts []string, payload []byte) Request {
	const partsWithDomain = 11 // a domain and an account then precede the stream
	stream := parts[2]
	if len(parts) >= partsWithDomain {
		stream = parts[4]
	}
	for _, kind := range []string{"-NAK", "+WPI", "+TERM"} {
		if bytes.HasPrefix(payload, []byte(kind)) {
			return requestAt(kind[1:], stream, maskIdentifier)
		}
	}
	return requestAt("ACK", stream, maskIdentifier)
}

// jetStreamCall keeps the operation and the stream of a subject such as CONSUMER.INFO.ORDERS.x7Kq. Clients generate names of consumers.
func jetStreamCall(parts []string) Request {
	nouns := []string{"STREAM", "CONSUMER", "DIRECT", "DURABLE", "MSG", "LEADER", "PEER", "META", "ACCOUNT", "SERVER"}
	verb := slices.IndexFunc(parts, func(part string) bool { return !slices.Contains(nouns, part) })
	if verb < 0 {
		return Request{Name: "JS.*"}
	}
	stream := ""
	if verb+1 < len(parts) {
		stream = parts[verb+1]
	}
	r := requestAt("JS."+maskIdentifier(strings.Join(parts[:verb+1], ".")), stream, maskIdentifier)
	r.IsHandshake = parts[verb] == "CREATE"
	r.IsRead = slices.Contains([]string{"INFO", "NAMES", "LIST", "GET"}, parts[verb])
	return r
}
