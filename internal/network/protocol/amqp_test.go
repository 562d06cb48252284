package protocol_test

import "slices"

const amqpOpening = "AMQP\x00\x00\x09\x01"

func amqpFrame(kind, channel int, body string) string {
	return wireNumber(1, kind) + wireNumber(2, channel) + wireNumber(4, len(body)) + body + "\xce"
}

func amqpScripts() scripts {
	short := func(text string) string { return wireNumber(1, len(text)) + text }
	method := func(class, id int, args string) string {
		return amqpFrame(1, 1, wireNumber(2, class)+wireNumber(2, id)+args)
	}
	publish := func(exchange, key string) string { return method(60, 40, "\x00\x00"+short(exchange)+short(key)+"\x00") }
	ack := func(tag, multiple int) string { return method(60, 80, wireNumber(8, tag)+wireNumber(1, multiple)) }
	content := amqpFrame(2, 1, "\x00\x3c\x00\x00"+wireNumber(8, 6)+"\x00\x00") + amqpFrame(3, 1, "sec") + amqpFrame(3, 1, "ret")
	heartbeat := amqpFrame(8, 0, "")
	opened := func(steps ...step) []step {
		return slices.Concat([]step{
			request("startup", amqpOpening), reply(1, amqpFrame(1, 0, "\x00\x0a\x00\x0a")),
			request("channel.open", method(20, 10, "\x00")), reply(2, method(20, 11, "")),
		}, steps)
	}
	return scripts{
		"confirms out of order": opened(
			request("basic.publish early", publish("", "early")), sent(content), request("confirm.select", method(85, 10, "\x01")),
			request("basic.publish orders", publish("", "orders")), sent(content+heartbeat),
			request("basic.publish events:order.*.paid", publish("events", "order.17.paid")), sent(content),
			request("basic.publish users:*", publish("users", "alice")), sent(content),
			pushed(heartbeat+method(60, 50, "")+content), reply(6, ack(2, 0)), reply(5, ack(3, 1)), pushed(ack(3, 0))),
		"consumer": opened(
			request("basic.consume jobs", method(60, 20, "\x00\x00"+short("jobs")+"\x00\x00")), reply(3, method(60, 21, short("c"))),
			request("basic.get mails", method(60, 70, "\x00\x00"+short("mails")+"\x00")),
			pushed(method(60, 60, short("c")+wireNumber(8, 1))+content), reply(4, method(60, 71, wireNumber(8, 2))+content),
			request("basic.ack mails", ack(2, 0)), request("basic.ack jobs", ack(1, 0)), pushed(heartbeat)),
		"failed transaction": opened(
			request("basic.publish orders", publish("", "orders")), sent(content),
			request("tx.commit after basic.publish orders", method(90, 20, "")), reply(4, method(20, 40, "")),
			sent(publish("", "ignored")+method(20, 41, "")), request("channel.open", method(20, 10, "\x00")), reply(5, method(20, 11, ""))),
		"unknown frame": opened(request("later exchange", "\x09\x00\x00\x00\x00\x00\x00")),
	}
}
