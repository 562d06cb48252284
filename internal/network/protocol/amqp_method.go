package protocol

import "strings"

// The methods that change the state of a decoder. A number has the class in its upper half.
const (
	amqpConnectionClose = 10<<16 | 50
	amqpBlocked         = 10<<16 | 60
	amqpUnblocked       = 10<<16 | 61
	amqpChannelOpen     = 20<<16 | 10
	amqpFlow            = 20<<16 | 20
	amqpChannelClose    = 20<<16 | 40
	amqpChannelCloseOK  = 20<<16 | 41
	amqpConsume         = 60<<16 | 20
	amqpConsumeOK       = 60<<16 | 21
	amqpCancel          = 60<<16 | 30
	amqpPublish         = 60<<16 | 40
	amqpReturn          = 60<<16 | 50
	amqpDeliver         = 60<<16 | 60
	amqpGet             = 60<<16 | 70
	amqpGetOK           = 60<<16 | 71
	amqpAck             = 60<<16 | 80
	amqpReject          = 60<<16 | 90
	amqpNack            = 60<<16 | 120
	amqpConfirmSelect   = 85<<16 | 10
	amqpCommit          = 90<<16 | 20
	amqpRollback        = 90<<16 | 30
)

// amqpMethod describes a request. Its arguments begin with reserved bytes, short strings, and a byte of flags.
type amqpMethod struct {
	name        string
	reserved    int
	strings     int
	noWait      int // the flag that turns the response off
	isHandshake bool
}

// amqpRequests lacks the methods by which a client responds to the server, such as connection.tune-ok.
func amqpRequests() map[int]amqpMethod {
	return map[int]amqpMethod{
		10<<16 | 11:         {name: "authentication", isHandshake: true},
		10<<16 | 21:         {name: "authentication", isHandshake: true},
		10<<16 | 40:         {name: "connection.open", isHandshake: true},
		amqpConnectionClose: {name: "connection.close"},
		10<<16 | 70:         {name: "connection.update-secret"},
		amqpChannelOpen:     {name: "channel.open", isHandshake: true},
		amqpFlow:            {name: "channel.flow"},
		amqpChannelClose:    {name: "channel.close"},
		40<<16 | 10:         {name: "exchange.declare", reserved: 2, strings: 2, noWait: 16, isHandshake: true},
		40<<16 | 20:         {name: "exchange.delete", reserved: 2, strings: 1, noWait: 2},
		40<<16 | 30:         {name: "exchange.bind", reserved: 2, strings: 3, noWait: 1, isHandshake: true},
		40<<16 | 40:         {name: "exchange.unbind", reserved: 2, strings: 3, noWait: 1},
		50<<16 | 10:         {name: "queue.declare", reserved: 2, strings: 1, noWait: 16, isHandshake: true},
		50<<16 | 20:         {name: "queue.bind", reserved: 2, strings: 3, noWait: 1, isHandshake: true},
		50<<16 | 30:         {name: "queue.purge", reserved: 2, strings: 1, noWait: 1},
		50<<16 | 40:         {name: "queue.delete", reserved: 2, strings: 1, noWait: 4},
		50<<16 | 50:         {name: "queue.unbind", reserved: 2, strings: 3},
		60<<16 | 10:         {name: "basic.qos", isHandshake: true},
		amqpConsume:         {name: "basic.consume", reserved: 2, strings: 2, noWait: 8, isHandshake: true},
		amqpCancel:          {name: "basic.cancel", strings: 1, noWait: 1},
		amqpPublish:         {name: "basic.publish", reserved: 2, strings: 2},
		amqpGet:             {name: "basic.get", reserved: 2, strings: 1},
		amqpAck:             {name: "basic.ack"},
		amqpReject:          {name: "basic.reject"},
		60<<16 | 110:        {name: "basic.recover"},
		amqpNack:            {name: "basic.nack"},
		amqpConfirmSelect:   {name: "confirm.select", noWait: 1, isHandshake: true},
		90<<16 | 10:         {name: "tx.select", isHandshake: true},
		amqpCommit:          {name: "tx.commit"},
		amqpRollback:        {name: "tx.rollback"},
	}
}

func (m amqpMethod) parse(args wireFields) (texts [3]string, isOneWay bool) {
	args.take(m.reserved)
	for i := range m.strings {
		texts[i] = args.shortString()
	}
	return texts, args.number(1)&m.noWait != 0
}

// amqpPublishRequest leaves out the default exchange, whose routing key is a queue.
func amqpPublishRequest(verb, exchange, key string) Request {
	if exchange == "" || key == "" {
		return requestAt(verb, exchange+key, maskSubject)
	}
	r := requestAt(verb, exchange, maskSubject)
	r.sent += ":" + key
	first, _, _ := strings.Cut(key, ".")
	isOfProgram := isEvent(first) || announcesValue(first) // as in users:created and users:user.created
	if announcesValue(exchange) && !isOfProgram {
		key = "*"
	}
	r.Name += ":" + maskSubject(key)
	return r
}
