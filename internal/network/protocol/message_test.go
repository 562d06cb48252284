package protocol_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

// observation is the state after some steps.
type observation struct {
	protocol.Conversation
	catalog protocol.Catalog
	request protocol.Request  // the last one
	part    protocol.Response // the last one
}

func observe(steps []step, more ...step) *observation {
	o := &observation{}
	for _, s := range slices.Concat(steps, more) {
		if s.isServer {
			for _, part := range o.FromServer([]byte(s.data)) {
				o.part = part
			}
			continue
		}
		for _, r := range o.FromClient([]byte(s.data)) {
			o.request = r
			o.catalog.Add(r)
		}
	}
	return o
}

func grpcCall(flags byte) []step {
	fields := newEncoder()(":method", "POST", ":path", "/shop.Till/Pay", "content-type", "application/grpc")
	return []step{sent(preface + frame(4, 0, 0, "") + frame(1, flags, 1, fields)), pushed(frame(4, 0, 0, ""))}
}

func TestPatternsMatchWithAndWithoutMasks(t *testing.T) {
	transaction := []step{sent(command("MULTI") + command("SET order:17 x") + command("EXEC"))}
	for pattern, steps := range map[string][]step{
		"POST /orders/%s/pay":           httpLine("POST /orders/17/pay?a=b"),
		"POST /orders?id=%s":            httpLine("POST /orders?id=17"),
		"SET order:%s":                  redisLine("SET order:17 x"),
		"EXEC after SET order:%s":       transaction,
		"NOTIFY job_%s":                 postgresQuery("notify job_17"),
		"COMMIT after UPDATE events_%s": mysqlQuery("update events_17 set a = 1; commit"),
		"DELETE FROM events_%s":         afterStartup(sent(parse("s", "delete from events_17") + execute("s"))),
	} {
		r := observe(steps).request
		for value, want := range map[string]bool{"17": true, "*": true, "18": false} {
			if got := r.Matches(fmt.Sprintf(pattern, value)); got != want || strings.Contains(r.Name, "17") {
				t.Errorf("%s with %s: the match of %q is %v", pattern, value, r.Name, got)
			}
		}
	}
}

func TestStatusOfResponses(t *testing.T) {
	for _, test := range []struct {
		steps    []step
		response string
		want     protocol.Status
	}{
		{httpLine("POST /"), httpOK, protocol.OK},
		{httpLine("POST /"), "HTTP/1.1 500 x\r\n\r\n", protocol.Failed},
		{httpLine("POST /"), "HTTP/1.1 307 x\r\n\r\n", protocol.Refused},
		{grpcCall(5), frame(1, 5, 1, newEncoder()(":status", "200", "grpc-status", "0")), protocol.OK},
		{grpcCall(5), frame(1, 5, 1, newEncoder()(":status", "200", "grpc-status", "5")), protocol.Failed},
		{grpcCall(5), frame(3, 0, 1, bigEndian(7)), protocol.Refused},
		{redisLine("GET a"), "$9\r\n-NOSCRIPT\r\n", protocol.OK},
		{redisLine("GET a"), "-WRONGTYPE x\r\n", protocol.Failed},
		{redisLine("EVALSHA a"), "-NOSCRIPT x\r\n", protocol.Refused},
		{redisLine("EXEC"), "*2\r\n-NOSCRIPT x\r\n:1\r\n", protocol.Failed},
		{redisLine("EXEC"), "*1\r\n*-1\r\n", protocol.OK},
		{redisLine("EXEC"), "*-1\r\n", protocol.Refused},
		{postgresQuery("DELETE FROM a"), messages("EZ"), protocol.Failed},
		{postgresQuery("DELETE FROM a; COMMIT"), message("C", "ROLLBACK\x00"), protocol.Failed},
		{postgresQuery("EXECUTE a"), message("E", "SERROR\x00C26000\x00"), protocol.Refused},
		{mysqlQuery("DELETE FROM a"), okPacket(0), protocol.OK},
		{mysqlQuery("DELETE FROM a"), packet(1, "\xff\x26\x04"), protocol.Failed},
		{mysqlQuery("EXECUTE a"), packet(1, "\xff\x4f\x06"), protocol.Refused},
	} {
		if got := observe(test.steps, pushed(test.response)).part.Status; got != test.want {
			t.Errorf("%q has the status %d, want %d", test.response, got, test.want)
		}
	}
}

func TestBatchEndsAtItsSync(t *testing.T) {
	for ending, want := range map[string]protocol.Batch{"": {}, "Z": {IsOver: true}, "EZ": {IsOver: true, HasFailed: true}} {
		o := observe(afterStartup(sent(parse("", "DELETE FROM a")+messages("BE")), pushed(messages("12C")), sent(messages("S"))),
			pushed(messages(ending)))
		if got := o.part.Batch; got == nil || *got != want {
			t.Errorf("after %q, the batch is %+v", ending, got)
		}
	}
}

func TestServerAwaitsClient(t *testing.T) {
	deletion := afterStartup(sent(parse("", "DELETE FROM a") + messages("BEH")))
	window := pushed(frame(0, 0, 1, strings.Repeat("x", 65535)))
	update := sent(frame(8, 0, 0, bigEndian(1)) + frame(8, 0, 1, bigEndian(1)))
	for want, all := range map[bool][]*observation{
		true: {
			observe(deletion, pushed(messages("12C"))), observe(postgresQuery("BEGIN; COPY a FROM STDIN"), pushed(messages("CG"))),
			observe(grpcCall(4)), observe(grpcCall(5), window),
		},
		false: {
			observe(deletion, pushed(messages("12"))), observe(deletion, pushed(messages("12C")), sent(messages("S"))),
			observe(grpcCall(5)), observe(grpcCall(5), window, update),
		},
	} {
		for i, o := range all {
			if o.AwaitsClient(o.request) != want {
				t.Errorf("conversation %d: want %v", i, want)
			}
		}
	}
}

func TestObstaclesCountForTheirOwnTime(t *testing.T) {
	for want, steps := range map[string][]step{
		"TLS":         {sent(record(22))},
		"compression": afterLogin(1<<5, sent("x")),
		"32 KiB":      postgresQuery("SELECT" + strings.Repeat(" ", 40_000) + "; COMMIT"),
		"pending":     {sent(strings.Repeat(command("PING"), 20_000))},
	} {
		catalog := observe(steps).catalog
		total := catalog.Since(protocol.Traffic{})
		if got := fmt.Sprint(total.Obstacles); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
		if later := catalog.Since(total); len(later.Entries)+len(later.Obstacles) > 0 {
			t.Errorf("%s: got %v without further requests", want, later)
		}
	}
}
