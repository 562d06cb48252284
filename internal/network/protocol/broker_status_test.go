package protocol_test

import (
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

func TestErrorsOfBrokers(t *testing.T) {
	kafka := func(key int, body string) []step {
		return []step{sent(kafkaRequest(key, 3, 1, "")), pushed(wireNumber(4, 4+len(body)) + wireNumber(4, 1) + body)}
	}
	mongo := func(response string) []step {
		return []step{sent(mongoMessage(1, 0, 0, "insert", "a")), pushed(response)}
	}
	nats := func(response string) []step { return afterConnect(sent("PUB a in 0\r\n\r\n"), pushed(response)) }
	notOK := int32s(38, 1, 1, 2013, 0) + "\x00" + int32s(17) + "\x01ok" + strings.Repeat("\x00", 10)
	for name, test := range map[string]struct {
		steps []step
		want  protocol.Status
	}{
		"closed channel":   {amqpScripts()["failed transaction"], protocol.Failed},
		"confirms":         {amqpScripts()["confirms out of order"], protocol.OK},
		"too few replicas": {kafka(0, wireNumber(4, 1)+"\x00\x01a"+wireNumber(4, 1)+wireNumber(6, 19)), protocol.Failed},
		"first JoinGroup":  {kafka(11, wireNumber(6, 79)), protocol.Refused},
		"no responders":    {nats("HMSG in 1 12 12\r\nNATS/1.0 503\r\n"), protocol.Failed},
		"full stream":      {nats("MSG in 1 22\r\n" + `{"error":{"code":503}}` + "\r\n"), protocol.Failed},
		"duplicate key":    {mongo(mongoMessage(1, 1, 0, "n", "", "writeErrors", "")), protocol.Failed},
		"failed command":   {mongo(notOK), protocol.Failed},
	} {
		var conversation protocol.Conversation
		got := protocol.OK
		for _, s := range test.steps {
			if !s.isServer {
				conversation.FromClient([]byte(s.data))
				continue
			}
			for _, r := range conversation.FromServer([]byte(s.data)) {
				got = max(got, r.Status)
			}
		}
		if got != test.want {
			t.Errorf("%s: the status is %d, want %d", name, got, test.want)
		}
	}
}
