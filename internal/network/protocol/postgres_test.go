package protocol_test

func message(kind, body string) string { return kind + bigEndian(len(body)+4) + body }

// messages returns a message of each kind. Their bodies stand for the unnamed statement or portal.
func messages(kinds string) (text string) {
	for _, kind := range kinds {
		text += message(string(kind), "\x00\x00")
	}
	return text
}

func query(sql string) string       { return message("Q", sql+"\x00") }
func parse(name, sql string) string { return message("P", name+"\x00"+sql+"\x00\x00\x00") }
func execute(name string) string    { return message("B", "\x00"+name+"\x00") + messages("E") }

func afterStartup(steps ...step) []step {
	return append([]step{
		request("startup", message("", "\x00\x03\x00\x00user\x00alice\x00\x00")), reply(1, message("R", bigEndian(0))+messages("SKZ")),
	}, steps...)
}

func postgresScripts() scripts {
	const insert = "INSERT INTO credits"
	ssl := request("encryption request", message("", bigEndian(80877103)))
	return scripts{
		"TLS": {ssl, reply(1, "S"), request("exchange 1", record(22)), reply(2, record(22))},
		"SCRAM without TLS": {
			ssl, reply(1, "N"), afterStartup()[0], reply(2, message("R", bigEndian(10))),
			request("authentication", messages("p")), reply(3, message("R", bigEndian(11))),
			request("authentication", messages("p")), reply(4, message("R", bigEndian(12))+message("R", bigEndian(0))+messages("Z")),
		},
		"refused": {afterStartup()[0], reply(1, message("E", "SFATAL\x00VFATAL\x00"))},
		"cancel":  {request("cancel request", message("", bigEndian(80877102)+"pid.key."))},
		"prepared": afterStartup(
			request("PREPARE "+insert, parse("s1", insert)+messages("DS")), reply(2, messages("1tnZ")),
			request(insert, execute("s1")+messages("S")), reply(3, messages("2CZ")),
			sent(message("C", "Ss1\x00")+messages("S")), pushed(messages("3Z")),
			request("COMMIT after "+insert, query("commit")), pushed(messages("AN")), reply(4, messages("CZ")),
			request("EXECUTE", execute("s1")+messages("S")), reply(5, messages("EZ")), sent(messages("X")),
		),
		"flush": afterStartup(
			request("PREPARE "+insert, parse("", insert)+messages("DH")), reply(2, messages("1tT")),
			request(insert, messages("BEH")), reply(3, messages("2Ds")), sent(messages("S")), pushed(messages("Z")),
			request(insert, messages("EHS")), reply(4, messages("DCZ")),
		),
		"pipeline with an error": afterStartup(
			request(insert, parse("", insert)+messages("BDE")), request(insert, messages("BE")), request(insert, messages("BE")),
			request(insert, messages("BES")), request(insert, messages("BE")), request(insert, messages("BES")),
			reply(2, messages("12nC")), reply(3, messages("2E")), reply(5, messages("Z")), reply(6, messages("2C")), reply(7, messages("2CZ")),
		),
		"copy": afterStartup(
			request("COPY t FROM", query("copy t from stdin")), pushed(messages("G")), sent(messages("ddc")), reply(2, messages("CZ")),
			request("COPY t FROM", parse("", "copy t from stdin")+messages("BES")), pushed(messages("12G")),
			sent(messages("dcS")), reply(3, messages("CZ")),
			request("COPY t TO", query("copy t to stdout")), reply(4, messages("HddcCZ")),
		),
		"old escapes": afterStartup(
			pushed(message("S", "standard_conforming_strings\x00off\x00")), request("SELECT", query(`SELECT '\' FROM secret'`)),
		),
		"replication": afterStartup(
			request("START_REPLICATION", query("START_REPLICATION 0/1")), reply(2, messages("W")), request("later exchange", messages("d")),
		),
	}
}
