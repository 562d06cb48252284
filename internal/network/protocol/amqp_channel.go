package protocol

import (
	"cmp"
	"slices"
)

// amqpMaxSources limits the consumers of a channel, and the changes between their deliveries, that name an acknowledgement.
const amqpMaxSources = 1024

// amqpChannel pairs the requests of a channel with their responses.
//
// Most methods get their responses in order. Publishes get none, unless the client has selected confirms. Both sides then number them from
// 1, and the server confirms them in any order. Suppose that 1, 2 and 3 are pending. A basic.ack of 2 responds to the second. A
// basic.ack of 3 with the flag "multiple" then responds to both others at once.
type amqpChannel struct {
	calls       []amqpCall
	hasConfirms bool
	published   int
	unconfirmed []amqpCall // by their tags
	uncommitted Request    // the last publish

	consumers map[string]string // their queues by their tags
	sources   []amqpSource

	contentID   int // of the basic.get whose message is arriving, or 0
	contentLeft int
}

type amqpCall struct {
	id    int
	tag   int    // of a publish
	queue string // of basic.consume or basic.get
}

// amqpSource says that the deliveries from a tag on came from a queue.
type amqpSource struct {
	firstTag int
	queue    string
}

func newAMQPChannel() *amqpChannel { return &amqpChannel{consumers: map[string]string{}} }

func (ch *amqpChannel) send(c *cursor, number int, method amqpMethod, args wireFields) {
	texts, isOneWay := method.parse(args)
	r := requestAt(method.name, texts[0], maskSubject)
	switch number {
	case amqpPublish:
		ch.publish(c, amqpPublishRequest(method.name, texts[0], texts[1]))
		return
	case amqpAck, amqpNack, amqpReject:
		r = requestAt(method.name, ch.queueOf(args.number(8)), maskSubject)
		isOneWay = true
	case amqpConsume:
		ch.addConsumer(texts[1], texts[0])
	case amqpCancel:
		r = requestAt(method.name, ch.consumers[texts[0]], maskSubject)
	case amqpConfirmSelect:
		ch.hasConfirms = true
	case amqpCommit:
		r = requestAfter(method.name, ch.uncommitted)
		ch.uncommitted = Request{}
	case amqpRollback:
		ch.uncommitted = Request{}
	}
	r.IsHandshake = method.isHandshake
	r.IsOneWay = isOneWay
	id := c.request(AMQP, r)
	if !isOneWay {
		ch.calls = append(ch.calls, amqpCall{id: id, queue: texts[0]})
	}
}

func (ch *amqpChannel) publish(c *cursor, r Request) {
	r.IsOneWay = !ch.hasConfirms
	ch.uncommitted = r
	id := c.request(AMQP, r)
	if ch.hasConfirms {
		ch.published++
		ch.unconfirmed = append(ch.unconfirmed, amqpCall{id: id, tag: ch.published})
		ch.offerRefusal(c)
	}
}

// receive returns the zero value for a method that responds to nothing.
func (ch *amqpChannel) receive(number int, args wireFields) Response {
	switch number {
	case amqpAck:
		return amqpResponse(ch.takeConfirmed(args), OK)
	case amqpNack:
		return amqpResponse(ch.takeConfirmed(args), Failed)
	case amqpChannelClose, amqpConnectionClose: // the server reports an error this way
		all := slices.Concat(ch.calls, ch.unconfirmed)
		ch.calls, ch.unconfirmed = nil, nil
		return amqpResponse(all, Failed)
	case amqpDeliver:
		queue := ch.consumers[args.shortString()]
		ch.noteDelivery(args.number(8), queue)
		return Response{}
	case amqpReturn, amqpCancel, amqpFlow, amqpBlocked, amqpUnblocked:
		return Response{}
	}
	if len(ch.calls) == 0 {
		return Response{}
	}
	call := ch.calls[0]
	ch.calls = ch.calls[1:]
	switch number {
	case amqpConsumeOK:
		ch.addConsumer(args.shortString(), call.queue)
	case amqpGetOK:
		ch.noteDelivery(args.number(8), call.queue)
		ch.contentID = call.id
	}
	return Response{ID: call.id, IsComplete: number != amqpGetOK}
}

func (ch *amqpChannel) receiveContent(frame amqpFrame) Response {
	if frame.kind == amqpHeaderFrame {
		frame.args.take(4) // class and weight
		ch.contentLeft = frame.args.number(8)
	} else {
		ch.contentLeft -= frame.size
	}
	part := Response{ID: ch.contentID, IsComplete: ch.contentLeft <= 0, Remaining: max(0, ch.contentLeft)}
	if part.IsComplete {
		ch.contentID = 0
	}
	return part
}

// findConfirmed returns a range of unconfirmed.
func (ch *amqpChannel) findConfirmed(args wireFields) (start, end int) {
	tag := args.number(8)
	isMultiple := args.number(1)&1 != 0
	if isMultiple && tag == 0 {
		tag = ch.published
	}
	start, isPending := slices.BinarySearchFunc(ch.unconfirmed, tag, func(call amqpCall, tag int) int { return cmp.Compare(call.tag, tag) })
	end = start
	if isPending {
		end++
	}
	if isMultiple {
		start = 0
	}
	return start, end
}

func (ch *amqpChannel) takeConfirmed(args wireFields) (confirmed []amqpCall) {
	start, end := ch.findConfirmed(args)
	confirmed = slices.Clone(ch.unconfirmed[start:end])
	ch.unconfirmed = slices.Delete(ch.unconfirmed, start, end)
	return confirmed
}

func amqpResponse(calls []amqpCall, status Status) Response {
	if len(calls) == 0 {
		return Response{}
	}
	r := Response{ID: calls[0].id, IsComplete: true, Status: status}
	for _, call := range calls[1:] {
		r.OtherIDs = append(r.OtherIDs, call.id)
	}
	return r
}

func (ch *amqpChannel) addConsumer(tag, queue string) {
	if len(ch.consumers) >= amqpMaxSources {
		clear(ch.consumers)
	}
	ch.consumers[tag] = queue
}

func (ch *amqpChannel) noteDelivery(tag int, queue string) {
	if ch.queueOf(tag) == queue {
		return
	}
	if len(ch.sources) == amqpMaxSources {
		ch.sources = ch.sources[1:]
	}
	ch.sources = append(ch.sources, amqpSource{tag, queue})
}

// queueOf returns "" for an unknown delivery.
func (ch *amqpChannel) queueOf(tag int) string {
	for _, source := range slices.Backward(ch.sources) {
		if source.firstTag <= tag {
			return source.queue
		}
	}
	return ""
}
