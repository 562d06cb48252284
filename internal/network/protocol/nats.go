package protocol

import (
	"bytes"
	"strconv"
	"strings"
)

const (
	natsGreeting  = "INFO {"
	natsMaxPrefix = 256 // bytes that are read of a payload
)

// natsDecoder follows the client protocol of NATS.
//
// A response takes one of three forms. A publish with a reply subject gets the first message on that subject, which is how JetStream
// confirms. A verbose client gets +OK for its other operations. Any other client gets nothing, and flushes with a PING: "PUB orders" is
// then a one-way request, and the PONG responds to "PING after PUB orders". A PING that follows no such request is a heartbeat.
type natsDecoder struct {
	client natsOperation
	server natsOperation

	isConnected bool
	isVerbose   bool
	connectID   int // until the first PONG, which confirms the CONNECT of a client that is not verbose
	unflushed   Request

	wantsNoResponders bool

	// The IDs of the pending requests; 0 if the awaited line is no response:
	oks     []int
	pongs   []int
	replies map[string]int // by subject
}

// natsOperation collects a line, and the beginning of the payload that it announces.
type natsOperation struct {
	line    lineReader
	verb    string // empty until the line is complete
	args    []string
	payload []byte
	missing int // bytes of the payload and its line end
}

func (o *natsOperation) isComplete() bool { return o.verb != "" && o.missing == 0 }

func (o *natsOperation) read(c *cursor) (isValid bool) {
	if o.missing > 0 {
		data := c.take(o.missing)
		o.missing -= len(data)
		o.payload = appendUpTo(o.payload, data, natsMaxPrefix)
		return true
	}
	o.verb = ""
	o.payload = o.payload[:0]
	if !o.line.read(c) {
		return true
	}
	words := strings.Fields(string(o.line.text))
	if len(words) == 0 {
		return false
	}
	o.verb = strings.ToUpper(words[0])
	o.args = words[1:]
	switch o.verb {
	case "PUB", "HPUB", "MSG", "HMSG":
		size, err := strconv.ParseUint(words[len(words)-1], 10, 30)
		o.missing = int(size) + len("\r\n")
		return err == nil && len(o.args) >= 2 && len(o.line.text) < maxLine
	case "SUB":
		return len(o.args) >= 2
	}
	return true
}

func (d *natsDecoder) readClient(c *cursor) bool {
	o := &d.client
	if isFirstByte := !d.isConnected && len(o.line.text) == 0; isFirstByte && !isLetter(c.peek()) {
		if c.peek() == tlsHandshake {
			c.obstacle = encrypted
		}
		return false
	}
	if !o.read(c) || !c.hasRoom(len(d.oks)+len(d.pongs)) {
		return false
	}
	if !o.isComplete() {
		return true
	}
	if !d.isConnected {
		return d.connect(c)
	}
	switch o.verb {
	case "PUB", "HPUB":
		r, reply := natsPublish(o)
		d.send(c, r, reply)
		d.offerRefusal(c, r.Name, reply)
	case "SUB":
		r := requestAt("SUB", o.args[0], maskSubject)
		r.IsHandshake = true
		d.send(c, r, "")
	case "UNSUB":
		d.send(c, Request{Name: "UNSUB"}, "")
	case "PING":
		d.ping(c)
	case "PONG":
		c.skip()
	default:
		return false
	}
	return true
}

func (d *natsDecoder) connect(c *cursor) bool {
	if d.client.verb != "CONNECT" {
		return false
	}
	d.isConnected = true
	d.wantsNoResponders = strings.Contains(strings.Join(d.client.args, ""), `"no_responders":true`)
	_, value, isStated := strings.Cut(strings.Join(d.client.args, ""), `"verbose":`)
	isCut := len(d.client.line.text) == maxLine // only libraries send such a line, and they turn the default off
	d.isVerbose = strings.HasPrefix(value, "true") || !isStated && !isCut
	id := c.request(NATS, Request{Name: "CONNECT", IsHandshake: true})
	if d.isVerbose {
		d.oks = append(d.oks, id)
	} else {
		d.connectID = id
	}
	return true
}

func (d *natsDecoder) send(c *cursor, r Request, reply string) {
	r.IsOneWay = reply == "" && !d.isVerbose
	id := c.request(NATS, r)
	if reply != "" {
		if len(d.replies) >= MaxPending { // replies are optional, so requests can pile up on a healthy connection
			clear(d.replies)
		}
		d.replies[reply] = id
		id = 0
	}
	if d.isVerbose {
		d.oks = append(d.oks, id)
	}
	if r.IsOneWay {
		d.unflushed = r
	}
}

func (d *natsDecoder) ping(c *cursor) {
	id := d.connectID
	if d.unflushed.Name != "" {
		id = c.request(NATS, requestAfter("PING", d.unflushed))
	}
	c.skip()
	d.pongs = append(d.pongs, id)
	d.connectID = 0
	d.unflushed = Request{}
}

func (d *natsDecoder) readServer(c *cursor) bool {
	o := &d.server
	if !o.read(c) {
		return false
	}
	switch o.verb {
	case "":
	case "MSG", "HMSG":
		c.respond(Response{ID: d.replies[o.args[0]], IsComplete: o.isComplete(), Status: natsStatus(o), Remaining: o.missing})
		if o.isComplete() {
			delete(d.replies, o.args[0])
		}
	case "+OK":
		c.respond(Response{ID: takeOldest(&d.oks), IsComplete: true})
	case "-ERR":
		c.respond(Response{ID: takeOldest(&d.oks), IsComplete: true, Status: Failed})
	case "PONG":
		c.respond(Response{ID: takeOldest(&d.pongs), IsComplete: true})
	case "INFO", "PING":
		c.skip()
	default:
		return false
	}
	return true
}

// takeOldest returns 0 if there is no ID.
func takeOldest(ids *[]int) int {
	if len(*ids) == 0 {
		return 0
	}
	id := (*ids)[0]
	*ids = (*ids)[1:]
	return id
}

// natsStatus knows the codes in a header, such as 503 for "no responders", and the errors of JetStream.
func natsStatus(message *natsOperation) Status {
	hasCode := func(digit string) bool { return bytes.HasPrefix(message.payload, []byte("NATS/1.0 "+digit)) }
	if hasCode("4") || hasCode("5") || bytes.Contains(message.payload, []byte(`"error":{"code":`)) {
		return Failed
	}
	return OK
}
