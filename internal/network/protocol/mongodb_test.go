package protocol_test

import (
	"encoding/binary"
	"slices"
	"strings"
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
