package protocol_test

import "strings"

func kafkaRequest(key, version, correlation int, body string) string {
	return wireNumber(4, 13+len(body)) + wireNumber(2, key) + wireNumber(2, version) + wireNumber(4, correlation) + "\x00\x03app" + body
}

func kafkaScripts() scripts {
	const topicID = "0123456789abcdef"
	zeros := func(n int) string { return strings.Repeat("\x00", n) }
	response := func(correlation int, body string) string {
		return wireNumber(4, 4+len(body)) + wireNumber(4, correlation) + body
	}
	produce := func(acks int) string {
		return "\xff\xff" + wireNumber(2, acks) + zeros(4) + wireNumber(4, 1) + "\x00\x09events-17"
	}
	byID := kafkaRequest(0, 13, 1, "\x00\x00\xff\xff"+zeros(4)+"\x02"+topicID)
	return scripts{
		"without acks": {
			request("Produce events-*", kafkaRequest(0, 7, 5, produce(0))), request("Heartbeat", kafkaRequest(12, 0, 6, "")),
			request("Produce events-*", kafkaRequest(0, 7, 7, produce(1))), reply(2, response(6, zeros(2))), reply(3, response(7, zeros(20))),
		},
		"topic IDs": {
			request("Produce", byID), reply(1, response(1, "")), request("Metadata", kafkaRequest(3, 12, 2, "")),
			reply(2, response(2, zeros(5)+"\x01"+zeros(5)+"\x02"+zeros(2)+"\x07orders"+topicID)), request("Produce orders", byID),
		},
		"commit": {
			request("OffsetCommit orders", kafkaRequest(8, 8, 1, "\x00\x02g"+zeros(4)+"\x02m\x00\x02\x07orders")), request("API 99", kafkaRequest(99, 0, 2, "")),
		},
		"raw SASL": {request("SaslHandshake", kafkaRequest(17, 0, 1, "")), reply(1, "x"), request("later exchange", "secret")},
	}
}
