package protocol_test

func record(kind byte) string { return string(kind) + "\x03\x03\x00\x02ab" }

func exchangeScripts() scripts {
	all := scripts{
		"numbers end": {
			request("exchange 1", "a"), sent("a"), reply(1, "b"), request("exchange 2", "a"), reply(2, "b"),
			request("exchange 3", "a"), reply(3, "b"), request("exchange 4", "a"), reply(4, "b"),
			request("exchange 5", "a"), reply(5, "b"), request("exchange 6", "a"), reply(6, "b"),
			request("later exchange", "a"), reply(7, "b"), request("later exchange", "a"),
		},
		"server first":        {pushed("HELLO {}\r\n"), request("exchange 1", "CONNECT {}\r\n"), reply(1, "+OK\r\n")},
		"binary server first": {pushed("\x00\x01"), request("exchange 1", "x"), reply(1, "y")},
		"TLS 1.3": {
			request("exchange 1", record(22)), reply(1, record(22)),
			request("exchange 2", record(20)+record(23)), request("exchange 3", record(23)+record(23)), reply(3, record(23)),
		},
		"TLS 1.3 with early tickets": {
			request("exchange 1", record(22)), reply(1, record(22)),
			request("exchange 2", record(20)+record(23)), reply(2, record(23)), request("exchange 3", record(23)),
		},
		"TLS 1.2": {
			request("exchange 1", record(22)), reply(1, record(22)),
			request("exchange 2", record(22)+record(20)+record(22)), reply(2, record(20)), request("exchange 3", record(23)),
		},
		"MySQL with TLS": {pushed(greeting()), request("exchange 1", login(1<<11)+record(22)), reply(1, record(22))},
	}
	for name, first := range map[string]string{
		"length and zeros": "\x00\x00\x00\x0a\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00", "AMQP 1.0": "AMQP\x00\x01\x00\x00",
		"lines": "GET key\n", "inline Redis": "PING\r\n", "star": "*x", "ZooKeeper": "\x00\x00\x00\x2d\x00\x00\x00\x00",
	} {
		all[name] = []step{request("exchange 1", first), reply(1, "ok"), request("exchange 2", first)}
	}
	return all
}
