package protocol_test

import (
	"encoding/binary"
	"strings"
	"testing"
)

func littleEndian(n int) string { return string(binary.LittleEndian.AppendUint32(nil, uint32(n))) }

func packet(sequence int, payload string) string {
	return littleEndian(len(payload)|sequence<<24) + payload
}
func okPacket(status int) string  { return packet(1, "\x00\x00\x00"+littleEndian(status)) }
func eofPacket(status int) string { return packet(1, "\xfe"+littleEndian(status<<16)) }
func greeting() string            { return packet(0, "\x0a8.4.0\x00"+strings.Repeat("\xff", 31)) }

func login(capabilities int) string {
	return packet(1, littleEndian(capabilities|1<<9)+strings.Repeat("\x00", 24)+littleEndian(capabilities>>32))
}

func afterLogin(capabilities int, steps ...step) []step {
	return append([]step{pushed(greeting()), request("startup", login(capabilities)), reply(1, okPacket(0))}, steps...)
}

func mysqlScripts() scripts {
	const sql = "SELECT FROM jobs"
	column := packet(1, "\x03def")
	row := packet(1, "\x00\x00")
	oneColumn := packet(1, "\x01") + column
	handle := packet(1, "\x00\x07\x00\x00\x00\x01\x00\x01\x00\x00\x00\x00")
	selection := request(sql, packet(0, "\x03"+sql))
	preparation := request("PREPARE "+sql, packet(0, "\x16"+sql))
	return scripts{
		"authentication": {
			pushed(greeting()), request("startup", login(0)), reply(1, packet(2, "\xfecaching_sha2_password")),
			request("authentication", packet(3, "\x03secret")), reply(2, packet(4, "\x01\x03")+okPacket(0)), selection,
		},
		"results": afterLogin(0,
			selection, selection, reply(2, okPacket(8)+oneColumn+eofPacket(8)+row+packet(1, "\xfb")+eofPacket(8)+okPacket(0)),
			pushed(packet(1, "\xff\xff\xffprogress")), reply(3, oneColumn+eofPacket(0)+packet(1, "\xff\x01\x04")),
		),
		"cursor": afterLogin(0,
			preparation, reply(2, handle+column+eofPacket(0)+column+eofPacket(0)), sent(packet(0, "\x18data")),
			request(sql, packet(0, "\x17"+littleEndian(7))), reply(3, oneColumn+eofPacket(0x40)),
			request("FETCH", packet(0, "\x1c")), reply(4, row+eofPacket(0x40)),
			sent(packet(0, "\x19"+littleEndian(7))), request("EXECUTE", packet(0, "\x17"+littleEndian(7))),
		),
		"pipeline without EOF and metadata": afterLogin(1<<24|1<<36,
			preparation, request(sql, packet(0, "\x17\xff\xff\xff\xff")),
			reply(2, handle+column+column), reply(3, packet(1, "\x01\x00")+row+packet(1, "\xfe\x00\x00\x02\x00\x00\x00")),
		),
		"file": afterLogin(0,
			request("LOAD t", packet(0, "\x03LOAD DATA LOCAL INFILE 'f' INTO TABLE t")), pushed(packet(1, "\xfbf")),
			sent(selection.data+packet(1, "")), reply(2, okPacket(0)), selection,
		),
		"attributes": afterLogin(1<<27,
			request(sql, packet(0, "\x03\x00\x01"+sql)), request(sql, packet(0, "\x03\x01\x01\x00\x01\xfe\x00\x01k\x01v"+sql)),
			request("query", packet(0, "\x03\x01\x01\x00\x01\x01\x00\x01kv"+sql)),
		),
		"no escapes":  afterLogin(0, selection, reply(2, okPacket(0x200)), request("SELECT", packet(0, "\x03"+`SELECT '\', ' FROM secret'`))),
		"compression": afterLogin(1<<5, request("exchange 3", "abc"), reply(2, "def")),
		"replication": afterLogin(0, request("later exchange", packet(0, "\x12"))),
	}
}

func TestMySQLJoinsLongPayloads(t *testing.T) {
	long := func(start string) string { return packet(0, start+strings.Repeat(" ", 1<<24-1-len(start))) }
	checkScript(t, afterLogin(0,
		request("SELECT FROM jobs", long("\x03SELECT FROM jobs")+packet(1, "\x03DROP")),
		reply(2, packet(1, "\x01")+packet(1, "\x03def")+eofPacket(0)+long("\xfe")+eofPacket(0)+eofPacket(0)),
	), 32<<10)
}
