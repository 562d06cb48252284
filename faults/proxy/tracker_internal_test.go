package proxy

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
)

func redisCommand(line string) string {
	words := strings.Fields(line)
	text := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		text += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	return text
}

func TestOnlyItsOwnCallerGivesUpARequest(t *testing.T) {
	const publish = "PUB orders inbox 0\r\n"
	library := func(name string) []string {
		return []string{"", redisCommand("CLIENT SETINFO LIB-NAME " + name), "+OK\r\n"}
	}
	getA, getB := redisCommand("GET a"), redisCommand("GET b")
	for name, c := range map[string]struct {
		handshake  []string // of the server and the client in turns
		requests   []string // of which the first is held
		hasGivenUp bool
	}{
		"own connection":      {library("redis-py"), []string{getA, getB}, true},
		"library that shares": {library("Lettuce(spring)"), []string{getA, getB}, false},
		"timer":               {nil, []string{redisCommand("INCR a"), getB, getB}, false},
		"retry after a timer": {nil, []string{redisCommand("INCR a"), getB, redisCommand("INCR a")}, true},
		"broker":              {[]string{"INFO {}\r\n", "CONNECT {}\r\nPING\r\n", "PONG\r\n"}, []string{publish + "\r\n", publish + "\r\n"}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			tracker := newRequestTracker(protocol.Conversation{})
			for i, data := range c.handshake {
				if i%2 == 0 {
					tracker.fromServer([]byte(data))
				} else {
					tracker.fromClient([]byte(data), false)
				}
			}
			held := tracker.fromClient([]byte(c.requests[0]), false).head().request
			for _, data := range c.requests[1:] {
				time.Sleep(500 * time.Millisecond)
				tracker.fromClient([]byte(data), true)
			}
			if got := wait.IsClosed(tracker.abandonment(held)); got != c.hasGivenUp {
				t.Errorf("%s: the caller has given up: %v", name, got)
			}
		})
	}
}
