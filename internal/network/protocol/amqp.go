package protocol

const (
	amqpHeader      = "AMQP\x00\x00\x09\x01"
	amqpMaxPrefix   = 1024 // bytes that are read of a frame; three short strings fit
	amqpMaxChannels = 2048 // the default of RabbitMQ
)

// The types of frames.
const (
	amqpMethodFrame    = 1
	amqpHeaderFrame    = 2
	amqpBodyFrame      = 3
	amqpHeartbeatFrame = 8
)

// amqpDecoder follows AMQP 0-9-1. It splits the data into frames, and hands each to its channel.
type amqpDecoder struct {
	client frameReader
	server frameReader

	headerBytes int // that the client has sent
	requests    map[int]amqpMethod
	channels    map[int]*amqpChannel
}

type amqpFrame struct {
	kind, channel, size int
	args                wireFields
}

// readAMQPFrame leaves the kind 0 until the frame is complete.
func readAMQPFrame(c *cursor, f *frameReader) (frame amqpFrame, isValid bool) {
	if !f.readHeader(c, 7) {
		return amqpFrame{}, true
	}
	header := wireFields{f.header}
	frame = amqpFrame{kind: header.number(1), channel: header.number(2), size: header.number(4)}
	isValid = amqpMethodFrame <= frame.kind && frame.kind <= amqpBodyFrame || frame.kind == amqpHeartbeatFrame
	const endMarkSize = 1
	if !isValid || !f.readBody(c, frame.size+endMarkSize, amqpMaxPrefix) {
		return amqpFrame{}, isValid
	}
	frame.args = wireFields{f.body}
	return frame, true
}

func (d *amqpDecoder) readClient(c *cursor) bool {
	if d.headerBytes < len(amqpHeader) {
		d.readProtocolHeader(c)
		return true
	}
	frame, isValid := readAMQPFrame(c, &d.client)
	if frame.kind == 0 {
		return isValid
	}
	number := frame.args.number(4)
	method, isRequest := d.requests[number]
	if frame.kind != amqpMethodFrame || !isRequest {
		c.skip()
		return true
	}
	if number == amqpChannelOpen {
		d.channels[frame.channel] = newAMQPChannel()
	}
	channel := d.channels[frame.channel]
	if channel == nil { // the server has closed it, and ignores the frame
		c.skip()
		return true
	}
	if len(d.channels) > amqpMaxChannels || !c.hasRoom(len(channel.calls)+len(channel.unconfirmed)) {
		return false
	}
	channel.send(c, number, method, frame.args)
	return true
}

func (d *amqpDecoder) readProtocolHeader(c *cursor) {
	d.headerBytes += len(c.take(len(amqpHeader) - d.headerBytes))
	if d.headerBytes == len(amqpHeader) {
		d.requests = amqpRequests()
		d.channels[0] = newAMQPChannel()
		d.channels[0].calls = []amqpCall{{id: c.request(AMQP, Request{Name: "startup", IsHandshake: true})}}
	}
}

func (d *amqpDecoder) readServer(c *cursor) bool {
	frame, isValid := readAMQPFrame(c, &d.server)
	switch channel := d.channels[frame.channel]; {
	case frame.kind == 0:
	case channel == nil, frame.kind == amqpHeartbeatFrame:
		c.skip()
	case frame.kind == amqpMethodFrame:
		number := frame.args.number(4)
		c.respond(channel.receive(number, frame.args))
		if number == amqpChannelClose || number == amqpChannelCloseOK {
			delete(d.channels, frame.channel)
		}
	default:
		c.respond(channel.receiveContent(frame))
	}
	return isValid
}
