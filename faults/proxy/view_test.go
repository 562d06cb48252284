package proxy_test

import (
	"io"
	"net"
	"testing"

	"chaosctl/faults/proxy"
)

// turn is data of the client, and the server's data after it.
type turn struct{ sent, received string }

func brokerTurns() []turn {
	method := func(body string) string { return "\x01\x00\x01\x00\x00\x00" + string(rune(len(body))) + body + "\xce" }
	const heartbeat = "\x08\x00\x00\x00\x00\x00\x00\xce"
	const publish = "\x00\x3c\x00\x28\x00\x00\x00"
	confirmOfBoth := method("\x00\x3c\x00\x50\x00\x00\x00\x00\x00\x00\x00\x02\x01")
	return []turn{
		{"AMQP\x00\x00\x09\x01", heartbeat},
		{method("\x00\x14\x00\x0a"), method("\x00\x14\x00\x0b")},
		{heartbeat, heartbeat},
		{method("\x00\x55\x00\x0a"), method("\x00\x55\x00\x0b")},
		{method(publish+"\x06orders") + method(publish+"\x05mails"), heartbeat},
		{heartbeat, heartbeat + confirmOfBoth},
		{heartbeat, heartbeat},
	}
}

func serveTurns(c *net.TCPConn) {
	for _, next := range brokerTurns() {
		io.CopyN(io.Discard, c, int64(len(next.sent)))
		io.WriteString(c, next.received)
	}
	io.Copy(io.Discard, c)
}

// failedTurn counts from 1, and returns 0 if all turns succeed.
func failedTurn(c *net.TCPConn) int {
	for i, next := range brokerTurns() {
		io.WriteString(c, next.sent)
		if _, err := io.CopyN(io.Discard, c, int64(len(next.received))); err != nil {
			return i + 1
		}
	}
	return 0
}

func TestRulesSeeRequestsOrExchangesOfABroker(t *testing.T) {
	for pattern, want := range map[string]struct{ request, response int }{
		"exchange *": {1, 1}, "exchange 3": {3, 3}, "exchange 5": {5, 5}, "later exchange": {7, 7},
		"basic.publish orders": {5, 6}, "basic.publish mails": {5, 6},
	} {
		for outcome, wantTurn := range map[proxy.Outcome]int{
			proxy.RequestLost: want.request, proxy.ResponseLost: want.response, proxy.ResponseHalved: want.response,
		} {
			p, dial := relay(t, listen(t, serveTurns))
			rule := hitOnce(p, pattern, outcome)
			got := failedTurn(connect(t, dial))
			if result := rule.Result(); got != wantTurn || result.Count != 1 || result.Unfinished != 0 {
				t.Errorf("%s, %s: turn %d has failed, want %d: %+v", pattern, outcome, got, wantTurn, result)
			}
		}
	}
}

func TestReconnectReachesEachEarlyStep(t *testing.T) {
	for pattern, want := range map[string]int{"exchange 5": 1, "confirm.select": 1, "later exchange": 0, "basic.publish *": 0} {
		p, dial := relay(t, listen(t, serveTurns))
		failedTurn(connect(t, dial))
		rule := p.Apply(proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: pattern, Outcome: proxy.RequestLost, Reconnects: true})
		if got := rule.Result().Reconnects; got != want {
			t.Errorf("%s: %d connections were reset, want %d", pattern, got, want)
		}
	}
}
