package protocol_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

// follow returns a conversation after some steps, its last request, and the data from the start of that.
func follow(steps []step) (c *protocol.Conversation, last protocol.Request, data []byte) {
	c = &protocol.Conversation{}
	for _, s := range steps {
		if s.isServer {
			c.FromServer([]byte(s.data))
			continue
		}
		for _, last = range c.FromClient([]byte(s.data)) {
			data = []byte(s.data[last.Offset:])
		}
	}
	return c, last, data
}

func TestRequestsGetOnlyPossibleErrors(t *testing.T) {
	const all = "deadlock timeout read-only"
	write := sent(query("DELETE FROM t"))
	ready := func(status string) step { return pushed(messages("C") + message("Z", status)) }
	commit := func(ok string) []step {
		return append(mysqlQuery("DELETE FROM t"), pushed(packet(1, ok)), sent(packet(0, "\x03COMMIT")))
	}
	for name, c := range map[string]struct {
		steps []step
		want  string
	}{
		"write":           {afterStartup(write), all},
		"new transaction": {afterStartup(write, ready("I"), write), all},
		"second write":    {afterStartup(write, ready("T"), write), "deadlock timeout"},
		"savepoint":       {afterStartup(sent(query("SAVEPOINT s")), ready("T"), write), "deadlock timeout"},
		"commit":          {afterStartup(write, ready("T"), sent(query("COMMIT"))), ""},
		"read":            {postgresQuery("SELECT * FROM t"), "timeout"},
		"ping":            {postgresQuery("SELECT 1"), ""},
		"unlock":          {postgresQuery("SELECT pg_advisory_unlock(1)"), ""},
		"no wait":         {postgresQuery("SELECT * FROM t FOR UPDATE SKIP LOCKED"), "timeout read-only"},
		"in pieces":       {afterStartup(sent(write.data[:7]), sent(write.data[7:])), ""},
		"MySQL commit":    {commit("\x00\x01\x00\x01\x00\x00\x00"), "read-only"},
		"without changes": {commit("\x00\x00\x00\x01\x00\x00\x00"), ""},
		"later statement": {mysqlQuery("BEGIN; DELETE FROM t"), ""},
		"EF Core":         {append(afterLogin(0)[:2], pushed(okPacket(2)), sent(packet(0, "\x03SET AUTOCOMMIT = 1;\nDELETE FROM t;"))), all},
		"SET":             {redisLine("SET a 1"), "oom read-only loading"},
		"SET in pieces":   {[]step{sent(command("SET a 1")[:9]), sent(command("SET a 1")[9:])}, ""},
		"EXEC":            {[]step{sent(command("MULTI") + command("DEL a") + command("EXEC"))}, "read-only loading"},
		"subcommand":      {redisLine("XGROUP CREATE s g 0"), "oom read-only loading"},
		"ping of MySQL":   {mysqlQuery("SELECT 1 FROM DUAL"), ""},
		"script":          {redisLine("EVAL x 0"), "loading"},
		"PUBLISH":         {redisLine("PUBLISH a 1"), ""},
		"MongoDB write":   {mongoLine("insert", "a"), ""},
		"in transaction":  {mongoLine("insert", "a", "autocommit", ""), "deadlock"},
		"MongoDB commit":  {mongoLine("commitTransaction", "", "autocommit", ""), ""},
		"MongoDB read":    {mongoLine("find", "a"), ""},
		"with a limit":    {mongoLine("find", "a", "maxTimeMS", "1"), "timeout"},
		"HTTP":            {httpLine("GET /"), ""},
	} {
		_, r, _ := follow(c.steps)
		var got []string
		for _, e := range protocol.ServerErrors() {
			if r.CanGet(e) {
				got = append(got, string(e))
			}
		}
		if strings.Join(got, " ") != c.want || r.CanGet(protocol.AnyError) != (c.want != "") {
			t.Errorf("%s can get %q, want %q", name, got, c.want)
		}
	}
}

func TestHiddenWriteCanGetADeadlock(t *testing.T) {
	for _, steps := range [][]step{postgresQuery("SELECT count(pay(1))"), mysqlQuery("SELECT pay(1)")} {
		_, r, _ := follow(steps)
		if r.CanFail() {
			t.Errorf("%s can fail without evidence of a write", r.Name)
		}
		r.AssumeWrite()
		if !r.CanGet("deadlock") {
			t.Errorf("%s can get no deadlock although it writes", r.Name)
		}
	}
}

// substitution is the way of an error through a conversation.
type substitution struct {
	steps    []step
	toServer string // a part of the stand-in
	response string
	toClient string // a part of the edited response
	isMissed bool
}

// check returns the data for the client. It must not depend on how the response is split.
func (s substitution) check(t *testing.T) string {
	t.Helper()
	var results []string
	for _, size := range []int{1, 7, 1 << 20} {
		c, r, data := follow(s.steps)
		replaced, _ := c.Substitute(r, protocol.AnyError, data)
		if got := string(c.ToServer(replaced.StandIn)); !strings.Contains(got, s.toServer) {
			t.Errorf("the server gets %q, want %q in it", got, s.toServer)
		}
		var got []byte
		var settled []protocol.Settlement
		for chunk := range slices.Chunk([]byte(s.response), size) {
			edited, _, more := c.ToClient(chunk)
			got = append(got, edited...)
			settled = append(settled, more...)
		}
		want := []protocol.Settlement{{ID: r.ID, IsRaised: !s.isMissed}}
		if !strings.Contains(string(got), s.toClient) || !slices.Equal(settled, want) || c.IsOpaque() {
			t.Errorf("in chunks of %d, the client gets %q, want %q in it; settled: %v", size, got, s.toClient, settled)
		}
		results = append(results, string(got))
	}
	if len(slices.Compact(results)) > 1 {
		t.Errorf("the responses differ: %q", results)
	}
	return results[0]
}

func TestSubstitutions(t *testing.T) {
	const marker = "error_injected_by_chaosctl"
	failure := message("E", "M"+marker+"\x00\x00") + messages("Z")
	aborted := message("E", "C25P02\x00\x00") + messages("Z")
	extended := afterStartup(sent(parse("", "DELETE FROM t") + execute("") + messages("S")))
	for name, s := range map[string]substitution{
		"extended": {extended, marker, messages("12") + failure, "C40P01", false},
		"aborted":  {extended, marker, aborted, aborted, true},
		"several":  {postgresQuery("BEGIN; DELETE FROM t; COMMIT"), "BEGIN;SELECT " + marker + "\x00", messages("C") + failure, "C40P01", false},
		"MongoDB": {
			mongoLine("insert", "a", "autocommit", ""), "abortTransaction", mongoMessage(9, 1, 0, "ok", "1"), "TransientTransactionError", false,
		},
		"pipeline": {[]step{sent(command("INCR a") + command("SET a 1"))}, marker, "-ERR a\r\n-ERR b\r\n", "-ERR a\r\n-OOM ", false},
		"EXEC": {
			[]step{sent(command("MULTI") + command("DEL a") + command("EXEC"))},
			"DISCARD", "+OK\r\n+QUEUED\r\n+OK\r\n", "+OK\r\n+QUEUED\r\n-EXECABORT ", false,
		},
	} {
		t.Run(name, func(t *testing.T) { s.check(t) })
	}
}

func TestClientOfMySQLDoesNotSeeTheRollback(t *testing.T) {
	deadlock := packet(1, "\xff\xbd\x04#40001")
	s := substitution{steps: mysqlQuery("DELETE FROM t"), toServer: "ROLLBACK", response: okPacket(0) + deadlock}
	if got := s.check(t); got != deadlock {
		t.Errorf("got %q, want only the error", got)
	}
}

func TestRetryGetsTheTypesOfAReplacedExecution(t *testing.T) {
	execution := func(types string) string { return packet(0, "\x17abcd\x00\x01\x00\x00\x00\x00"+types+"v") }
	typed := execution("\x01\x01\x00")
	untyped := execution("\x00")
	prepared := packet(1, "\x00abcd\x00\x00\x01\x00\x00\x00\x00") + packet(2, "\x03def") + eofPacket(0)
	c, r, data := follow(afterLogin(0, sent(packet(0, "\x16DELETE FROM t WHERE id = ?")), pushed(prepared), sent(typed)))
	c.Substitute(r, protocol.AnyError, data)
	var got []byte
	for chunk := range slices.Chunk([]byte(untyped+untyped), 5) {
		got = append(got, c.ToServer(chunk)...)
	}
	if string(got) != typed+untyped {
		t.Errorf("the server gets %q, want %q", got, typed+untyped)
	}
}
