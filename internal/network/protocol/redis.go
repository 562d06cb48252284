package protocol

import "strings"

// redisDecoder follows RESP2 and RESP3. The commands between MULTI and EXEC are no requests, since they take effect at the EXEC.
type redisDecoder struct {
	command redisValue
	reply   redisValue
	pending []redisCall

	transaction  transaction
	isQueuing    bool
	queuedErrors ErrorSet
	isShared     bool // by many callers

	// While a client of RESP2 has subscriptions, pushes look like arrays. Redis counts those of shards separately.
	hasChannels      bool
	hasShardChannels bool
}

type redisCall struct {
	id            int // 0 for a queued command
	verb          string
	confirmations int // that a command such as SUBSCRIBE still awaits, one for each channel
}

func (d *redisDecoder) readClient(c *cursor) bool {
	v := &d.command
	if !v.read(c) || !c.hasRoom(len(d.pending)) {
		return false
	}
	if v.missing > 0 {
		return true
	}
	if v.count == 0 {
		return false
	}
	call := redisCall{verb: redisKeyword(v.element(0))}
	command := d.transaction.run(parseCommand(call.verb, v))
	if command.isBoundary || call.verb == "EXEC" {
		d.isQueuing = false
	}
	if d.isQueuing {
		c.skip()
	} else {
		call.id = c.request(Redis, command.request())
	}
	d.offerErrors(c, call.verb, command)
	if strings.HasSuffix(call.verb, "SUBSCRIBE") {
		call.confirmations = max(1, v.count-1)
	}
	d.pending = append(d.pending, call)
	switch command.name {
	case "MULTI":
		d.isQueuing = true
	case "CLIENT SETINFO":
		d.isShared = d.isShared || sharesConnection(string(v.element(3)))
	case "MONITOR", "SYNC", "PSYNC", "CLIENT REPLY": // replies no longer correspond to commands
		c.fallBack()
	}
	return true
}

func (d *redisDecoder) readServer(c *cursor) bool {
	v := &d.reply
	if c.lastID == 0 || !v.read(c) {
		return false
	}
	call := &redisCall{}
	if len(d.pending) > 0 {
		call = &d.pending[0]
	}
	isWhole := v.missing == 0
	mayBePush := v.kind == '>' || v.kind == '*' && (d.hasChannels || d.hasShardChannels || call.confirmations > 0)
	if mayBePush && v.count == 0 && !isWhole {
		return true // the first element decides
	}
	isPush := mayBePush && !v.hasWord(0, "pong")
	if isPush && isWhole {
		d.noteSubscriptions()
	}
	if len(d.pending) == 0 || isPush && !v.hasWord(0, call.verb) {
		c.skip()
		return true
	}
	if isPush && isWhole {
		call.confirmations--
	}
	isComplete := isWhole && (!isPush || call.confirmations <= 0)
	c.respond(Response{ID: call.id, IsComplete: isComplete, Status: redisStatus(call.verb, v)})
	if isComplete {
		d.pending = d.pending[1:]
		if call.verb == "RESET" {
			d.hasChannels, d.hasShardChannels = false, false
		}
	}
	return true
}

func redisStatus(verb string, reply *redisValue) Status {
	isNull := reply.kind == '_' || reply.kind == '*' && string(reply.line.text) == "*-1" && !reply.isNested
	switch {
	case verb == "EXEC" && isNull: // a watched key has changed
		return Refused
	case !reply.hasError:
		return OK
	case reply.isNested: // the other commands of the transaction have run
		return Failed
	}
	switch code, _, _ := strings.Cut(string(reply.element(0)), " "); code {
	case "NOSCRIPT", "MOVED", "ASK", "TRYAGAIN", "LOADING", "BUSY", "CLUSTERDOWN", "MASTERDOWN", "NOAUTH":
		return Refused
	}
	return Failed
}

func (d *redisDecoder) noteSubscriptions() {
	hasAny := d.reply.kind == '*' && !d.reply.hasWord(2, "0")
	switch string(d.reply.element(0)) {
	case "subscribe", "unsubscribe", "psubscribe", "punsubscribe":
		d.hasChannels = hasAny
	case "ssubscribe", "sunsubscribe":
		d.hasShardChannels = hasAny
	}
}
