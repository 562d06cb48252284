package protocol_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

func split(data []byte, size int, isOpening bool) (chunks [][]byte) {
	if n := protocol.OpeningSize(data); isOpening && n > size {
		chunks = append(chunks, data[:n])
		data = data[n:]
	}
	return slices.AppendSeq(chunks, slices.Chunk(data, size))
}

func wireNumber(size, n int) string {
	data := make([]byte, size)
	for i := range data {
		data[size-1-i] = byte(n >> (8 * i))
	}
	return string(data)
}

func TestOpeningsInSingleBytes(t *testing.T) {
	openings := map[string]string{amqpOpening: "startup", kafkaRequest(18, 0, 1, ""): "ApiVersions", kafkaRequest(3, 0, 1, ""): "Metadata"}
	for padding := range 256 { // MongoDB can begin with any byte
		openings[mongoMessage(1, 0, 0, "hello", strings.Repeat("x", padding))] = "hello"
	}
	for data, want := range openings {
		var conversation protocol.Conversation
		var last []protocol.Request
		for _, b := range []byte(data) {
			last = conversation.FromClient([]byte{b})
		}
		if len(last) != 1 || last[0].Name != want {
			t.Errorf("%q: got %+v, want %s", data, last, want)
		}
	}
}
