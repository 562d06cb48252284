package protocol

import (
	"bytes"
	"encoding/binary"
)

const (
	amqpFrameHeaderSize = 7
	amqpFrameEnd        = 0xce
	amqpConfirmSize     = 13 // the method, the tag and the flags
)

// offerRefusal follows the report of a publish with a confirm. Its stand-in goes to an exchange that each broker has and hardly anyone
// binds. So the server drops the message, but counts it, and both sides keep the same tags. The exchange must ignore routing keys,
// because RabbitMQ also takes those from the headers CC and BCC.
func (ch *amqpChannel) offerRefusal(c *cursor) {
	tag := ch.published
	c.offerErrors(refused, func(_ ErrorSet, frame []byte) ([]byte, responseEdit) {
		exchange := "amq.match"
		if bytes.Contains(frame, []byte(exchange)) {
			exchange = "amq.headers"
		}
		args := []byte{0, 0} // reserved
		for _, text := range []string{exchange, standInName} {
			args = append(append(args, byte(len(text))), text...)
		}
		args = append(args, 0) // not mandatory
		return amqpMethodLike(frame, amqpPublish, args), func(ack []byte) ([]byte, bool) { return ch.refuse(ack, tag), true }
	})
}

// refuse takes one tag out of a basic.ack. An ack of "all up to 3" becomes a nack of 3, and an ack of "all up to 2".
func (ch *amqpChannel) refuse(ack []byte, tag int) []byte {
	confirm := func(method, tag int, isMultiple byte) []byte {
		return amqpMethodLike(ack, method, append(binary.BigEndian.AppendUint64(nil, uint64(tag)), isMultiple))
	}
	lastOther := 0
	for _, call := range ch.confirmedBy(ack) {
		if call.tag != tag {
			lastOther = call.tag
		}
	}
	frames := confirm(amqpNack, tag, 0)
	if lastOther > 0 {
		frames = append(frames, confirm(amqpAck, lastOther, 1)...)
	}
	return frames
}

// confirmedBy returns nothing unless a frame is a basic.ack.
func (ch *amqpChannel) confirmedBy(frame []byte) []amqpCall {
	args := wireFields{frame[amqpFrameHeaderSize:]}
	if args.number(4) != amqpAck {
		return nil
	}
	start, end := ch.findConfirmed(args)
	return ch.unconfirmed[start:end]
}

// amqpMethodLike returns a frame on the channel of another one.
func amqpMethodLike(other []byte, method int, args []byte) []byte {
	frame := binary.BigEndian.AppendUint32(bytes.Clone(other[:3]), uint32(4+len(args)))
	frame = binary.BigEndian.AppendUint32(frame, uint32(method))
	frame = append(frame, args...)
	return append(frame, amqpFrameEnd)
}

func (d *amqpDecoder) peekResponse(data []byte) (size int, ids []int) {
	if !d.server.isBetweenFrames() || data[0] != amqpMethodFrame {
		return 0, nil
	}
	if len(data) < amqpFrameHeaderSize {
		return amqpFrameHeaderSize, nil
	}
	header := wireFields{data[1:]}
	channel := d.channels[header.number(2)]
	if channel == nil || header.number(4) != amqpConfirmSize {
		return 0, nil
	}
	for _, call := range channel.confirmedBy(data) {
		ids = append(ids, call.id)
	}
	return amqpFrameHeaderSize + amqpConfirmSize + 1, ids
}
