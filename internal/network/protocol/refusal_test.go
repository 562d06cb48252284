package protocol_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

func TestRefusedPublishes(t *testing.T) {
	method := func(body string) string { return amqpFrame(1, 1, body) }
	publish := method("\x00\x3c\x00\x28\x00\x00\x00\x06orders\x00")
	ackUpTo := func(tag int) string { return method("\x00\x3c\x00\x50" + wireNumber(8, tag) + "\x01") }
	topic := bigEndian(1) + "\x00\x01t"
	produced := func(code int) string {
		body := bigEndian(7) + topic + bigEndian(2) + strings.Repeat(bigEndian(0)+wireNumber(2, code)+wireNumber(8, 0)+wireNumber(8, 0), 2)
		return bigEndian(len(body)) + body
	}
	const noResponders = "HMSG r 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\n"
	for name, s := range map[string]substitution{
		"AMQP": {
			steps:    []step{sent("AMQP\x00\x00\x09\x01"), sent(method("\x00\x14\x00\x0a") + method("\x00\x55\x00\x0a") + publish + publish)},
			toServer: "error_injected", response: ackUpTo(2), toClient: method("\x00\x3c\x00\x78"+wireNumber(8, 2)+"\x00") + ackUpTo(1),
		},
		"Kafka": {
			steps:    []step{sent(kafkaRequest(18, 0, 6, "")), sent(kafkaRequest(0, 2, 7, "\xff\xfftime"+topic))},
			toServer: "\x00\x02time", response: produced(21), toClient: produced(19),
		},
		"NATS": {
			steps:    []step{pushed("INFO {}\r\n"), sent("CONNECT {\"no_responders\": true}\r\n"), sent("PUB orders r 1\r\nx\r\n")},
			toServer: "chaosctl r 0\r\n", response: noResponders, toClient: noResponders,
		},
	} {
		t.Run(name, func(t *testing.T) { s.check(t) })
	}
}

func TestFirstBatchOfAnIdempotentProducerIsNotRefused(t *testing.T) {
	partition := func(producer, sequence int) string {
		batch := strings.Repeat("h", 43) + wireNumber(8, producer) + wireNumber(2, 0) + bigEndian(sequence) + strings.Repeat("r", 5000)
		return bigEndian(0) + bigEndian(len(batch)) + batch
	}
	for _, c := range []struct {
		producer, sequence int
		want               bool
	}{{7, 0, false}, {7, 1, true}, {-1, 0, true}} {
		topics := bigEndian(1) + "\x00\x01t" + bigEndian(2) + partition(c.producer, 5) + partition(c.producer, c.sequence)
		_, r, _ := follow([]step{sent(kafkaRequest(18, 0, 6, "")), sent(kafkaRequest(0, 7, 7, "\xff\xff\xff\xfftime"+topics))})
		if got := r.CanGet(protocol.AnyError); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestSubjectHidesAValueWithDots(t *testing.T) {
	_, r, _ := follow([]step{pushed("INFO {}\r\n"), sent("CONNECT {}\r\n"), sent("PUB user.jane.roe.created 0\r\n\r\n")})
	if want := "PUB user.*.*.created"; r.Name != want {
		t.Errorf("got %q, want %q", r.Name, want)
	}
}

func TestUnavailableCallDeliversNoMessage(t *testing.T) {
	settings := frame(4, 0, 0, "")
	ack := frame(4, 1, 0, "")
	headers := frame(1, 4, 1, newEncoder()(":method", "POST", ":path", "/a.B/C", "content-type", "application/grpc"))
	steps := []step{sent("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings), pushed(settings), sent(headers)}
	s := substitution{steps: steps, toServer: headers + frame(3, 0, 1, bigEndian(8)) + settings, response: ack + ack}
	if got := s.check(t); strings.LastIndex(got, ack) != 0 {
		t.Errorf("got %q, want only the client's own acknowledgement", got)
	}

	c, r, data := follow(steps)
	replaced, _ := c.Substitute(r, protocol.AnyError, data)
	c.ToServer(replaced.StandIn)
	c.ToClient([]byte(ack + ack))
	other := frame(0, 0, 3, "other")
	var got []byte
	for chunk := range slices.Chunk([]byte(frame(0, 1, 1, "message")+other), 4) {
		got = append(got, c.ToServer(chunk)...)
	}
	update, _, _ := c.ToClient([]byte(ack))
	if string(got) != settings+other || string(update) != frame(8, 0, 0, bigEndian(len("message"))) {
		t.Errorf("the server gets %q, and the client %q", got, update)
	}
}
