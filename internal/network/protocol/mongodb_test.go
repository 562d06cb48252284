package protocol_test

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
)

func int32s(numbers ...int) string {
	var data []byte
	for _, n := range numbers {
		data = binary.LittleEndian.AppendUint32(data, uint32(n))
	}
	return string(data)
}

func mongoMessage(id, responseTo, flags int, keysAndValues ...string) string {
	var elements strings.Builder
	for pair := range slices.Chunk(keysAndValues, 2) {
		elements.WriteString("\x02" + pair[0] + "\x00" + int32s(len(pair[1])+1) + pair[1] + "\x00")
	}
	return int32s(26+elements.Len(), id, responseTo, 2013, flags) + "\x00" + int32s(5+elements.Len()) + elements.String() + "\x00"
}

func mongoLine(keysAndValues ...string) []step {
	return []step{sent(mongoMessage(1, 0, 0, keysAndValues...))}
}

func TestMarksOfStoreRequests(t *testing.T) {
	const lookup = "\x02from\x00\x06\x00\x00\x00Users\x00"
	for _, c := range []struct {
		steps []step
		want  string
	}{
		{mongoLine("find", "Orders"), "read orders"},
		{mongoLine("aggregate", "orders", "pipeline", lookup), "read users orders"},
		{mongoLine("aggregate", "orders", "pipeline", "$merge"), "orders"},
		{mongoLine("ping", ""), "handshake"},
		{mongoLine("endSessions", ""), "handshake"},
		{mongoLine("insert", "orders"), ""},
		{mongoLine("insert", "orders", "autocommit", ""), "uncommitted"},
		{mongoLine("abortTransaction", "", "autocommit", ""), "read uncommitted"},
		{mongoLine("commitTransaction", "", "autocommit", ""), ""},
		{redisLine("HGETALL Account:17"), "read account:*"},
		{redisLine("ZUNION 1 ranks"), "read ranks"},
		{redisLine("HSET account:17 a 1"), ""},
	} {
		_, r, _ := follow(c.steps)
		var marks []string
		for mark, isSet := range map[string]bool{"read": r.IsRead, "handshake": r.IsHandshake, "uncommitted": r.IsInTransaction} {
			if isSet {
				marks = append(marks, mark)
			}
		}
		slices.Sort(marks)
		if got := strings.Join(append(marks, r.Sources...), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", r.Name, got, c.want)
		}
	}
}

func mongoScripts() scripts {
	const moreToCome = 2
	hello := request("hello", mongoMessage(7, 0, 0, "isMaster", ""))
	greeted := reply(1, mongoMessage(1, 7, 0))
	return scripts{
		"commands": {
			hello, greeted, request("insert logs_*", mongoMessage(8, 0, moreToCome, "insert", "logs_2024", "note", strings.Repeat("secret", 1000))),
			request("getMore orders", mongoMessage(9, 0, 0, "getMore", "", "collection", "orders")), reply(3, mongoMessage(2, 9, 0)),
			request("createUser", mongoMessage(10, 0, 0, "createUser", "alice")),
		},
		"heartbeats":  {hello, greeted, sent(mongoMessage(8, 0, 0, "hello", "")), pushed(mongoMessage(2, 8, moreToCome) + mongoMessage(3, 2, moreToCome))},
		"compression": {hello, greeted, request("later exchange", int32s(30, 8, 0, 2012))},
	}
}
