package protocol

import (
	"bytes"
	"strconv"
)

// The capabilities that change the framing. The upper half belongs to MariaDB.
const (
	mysqlCompress         = 1 << 5
	mysqlProtocol41       = 1 << 9
	mysqlSSL              = 1 << 11
	mysqlDeprecateEOF     = 1 << 24
	mysqlOptionalMetadata = 1 << 25
	mysqlZstd             = 1 << 26
	mysqlQueryAttributes  = 1 << 27
	mariaDBCacheMetadata  = 1 << 36
)

// The commands.
const (
	mysqlQuit            = 0x01
	mysqlInitDB          = 0x02
	mysqlQuery           = 0x03
	mysqlFieldList       = 0x04
	mysqlStatistics      = 0x09
	mysqlPing            = 0x0e
	mysqlChangeUser      = 0x11
	mysqlPrepare         = 0x16
	mysqlExecute         = 0x17
	mysqlSendLongData    = 0x18
	mysqlCloseStatement  = 0x19
	mysqlResetStatement  = 0x1a
	mysqlSetOption       = 0x1b
	mysqlFetch           = 0x1c
	mysqlResetConnection = 0x1f
	mariaDBBulkExecute   = 0xfa
)

const (
	mysqlMaxPrefix = 256 // bytes that are read of a packet from the server

	// With this handle, a client of MariaDB executes a statement without waiting for the response to its preparation.
	mariaDBLastStatement = "\xff\xff\xff\xff"
)

// mysqlDecoder follows the classic protocol of MySQL and MariaDB.
type mysqlDecoder struct {
	client mysqlPacket
	server mysqlPacket

	capabilities  uint64 // of the server after its greeting, and of both sides after the startup
	isSendingFile bool   // for LOAD DATA LOCAL
	session       sqlSession
	pending       []mysqlCall
	errors        mysqlErrorState

	isInTransaction bool // by the server's last status
}

func (d *mysqlDecoder) has(capability uint64) bool { return d.capabilities&capability != 0 }

func (d *mysqlDecoder) readClient(c *cursor) bool {
	p := &d.client
	if !d.has(mysqlProtocol41) || !c.hasRoom(len(d.pending)) {
		return false
	}
	if !p.read(c, maxQuery) {
		return true
	}
	switch {
	case c.lastID == 0:
		return d.handleStartup(c, p.payload)
	case d.isSendingFile:
		d.isSendingFile = p.length > 0
		c.skip()
	case p.sequence > 0:
		d.send(c, statement{name: "authentication", effect: setsUp}, mysqlAwaitsLogin)
	default:
		return d.handleCommand(c, p.payload)
	}
	return true
}

func (d *mysqlDecoder) handleStartup(c *cursor, fields mysqlFields) bool {
	capabilities := fields.fixed(4)
	fields.take(24) // the largest packet, the character set, and a filler
	d.capabilities &= capabilities | fields.fixed(4)<<32
	switch {
	case !d.has(mysqlProtocol41):
		return false
	case d.has(mysqlSSL): // the ClientHello follows at once, so this begins the first exchange
		c.encrypt(0).reportSent(c)
	default:
		d.send(c, statement{name: "startup", effect: setsUp}, mysqlAwaitsLogin)
	}
	return true
}

func (d *mysqlDecoder) handleCommand(c *cursor, fields mysqlFields) bool {
	s := &d.session
	switch fields.fixed(1) {
	case mysqlQuery:
		query := statement{name: "query", effect: mayWrite}
		if !d.has(mysqlQueryAttributes) || fields.skipAttributes() {
			query = s.runQuery(string(fields)).ofLength(d.client.length)
		}
		d.send(c, query, mysqlAwaitsResult)
		d.offerErrors(c, query)
	case mysqlPrepare:
		prepared := s.parse(string(fields)).ofLength(d.client.length)
		s.prepared.put(mariaDBLastStatement, prepared)
		d.send(c, prepared.preparation(), mysqlAwaitsHandle)
		d.pending[len(d.pending)-1].prepared = s.prepared.get(mariaDBLastStatement)
	case mysqlExecute, mariaDBBulkExecute:
		executed := s.run(s.prepared.get(string(fields.take(4))))
		d.send(c, executed, mysqlAwaitsResult)
		d.offerErrors(c, executed)
	case mysqlFetch:
		d.send(c, statement{name: "FETCH", effect: reads}, mysqlAwaitsRows)
	case mysqlFieldList:
		d.send(c, statement{name: "SHOW", effect: reads}, mysqlAwaitsRows)
	case mysqlStatistics:
		d.send(c, statement{name: "SHOW", effect: reads}, mysqlAwaitsPacket)
	case mysqlPing:
		d.send(c, statement{name: "PING", effect: reads}, mysqlAwaitsPacket)
	case mysqlInitDB:
		d.send(c, statement{name: "USE", effect: setsUp}, mysqlAwaitsPacket)
	case mysqlSetOption:
		d.send(c, statement{name: "SET", effect: setsUp}, mysqlAwaitsPacket)
	case mysqlResetStatement:
		d.send(c, statement{name: "RESET", effect: controls}, mysqlAwaitsPacket)
	case mysqlResetConnection:
		d.send(c, s.run(statement{name: "RESET", effect: controls, isBoundary: true}), mysqlAwaitsResult)
	case mysqlChangeUser:
		d.send(c, s.run(statement{name: "authentication", effect: setsUp, isBoundary: true}), mysqlAwaitsLogin)
	case mysqlCloseStatement:
		s.prepared.remove(string(fields.take(4)))
	case mysqlSendLongData:
		d.errors.hasLongData = true
	case mysqlQuit:
	default:
		return false
	}
	c.skip()
	return true
}

func (d *mysqlDecoder) send(c *cursor, s statement, state mysqlState) {
	d.pending = append(d.pending, mysqlCall{id: c.request(MySQL, s.request()), state: state})
}

func (d *mysqlDecoder) readServer(c *cursor) bool {
	const progressReport = "\xff\xff\xff" // of MariaDB
	p := &d.server
	isWhole := p.read(c, mysqlMaxPrefix)
	switch {
	case !isWhole && len(p.payload) < len(progressReport):
	case c.lastID == 0:
		return !isWhole || d.handleGreeting(c, p.payload)
	case len(d.pending) == 0, bytes.HasPrefix(p.payload, []byte(progressReport)):
		c.skip()
	case d.pending[0].state == mysqlAwaitsResult && bytes.HasPrefix(p.payload, []byte{mysqlFileRequest}):
		d.isSendingFile = true
		c.skip()
	default:
		call := &d.pending[0]
		if isWhole {
			call.state = d.advance(c, call)
		}
		c.respond(Response{ID: call.id, IsComplete: call.state == mysqlComplete, Status: mysqlStatus(p.payload)})
		if call.state == mysqlComplete {
			d.endCall(p.payload)
		}
	}
	return true
}

// endCall takes the last packet of a response. Autocommit, a change of the schema and a deadlock each end a transaction without a COMMIT.
func (d *mysqlDecoder) endCall(packet mysqlFields) {
	d.pending = d.pending[1:]
	if packet.fixed(1) == mysqlError && packet.fixed(2) == mysqlDeadlock {
		d.isInTransaction = false
	}
	if len(d.pending) == 0 && !d.isInTransaction {
		d.session.forgetWrites()
	}
}

func (d *mysqlDecoder) awaitsClient(Request) bool { return d.isSendingFile }

func (d *mysqlDecoder) handleGreeting(c *cursor, payload []byte) bool {
	const protocolVersion = 10
	version, rest, _ := bytes.Cut(payload, []byte{0})
	if d.server.sequence != 0 || len(version) < 2 || version[0] != protocolVersion || !isDigit(version[1]) {
		return false
	}
	d.errors.isMariaDB = bytes.Contains(version, []byte("MariaDB"))
	fields := mysqlFields(rest)
	c.session = strconv.FormatUint(fields.fixed(4), 10)
	fields.take(9) // a part of the challenge, and a filler
	d.capabilities = fields.fixed(2)
	fields.take(3) // the character set and the status
	d.capabilities |= fields.fixed(2) << 16
	fields.take(7) // the length of the challenge, and a filler
	d.capabilities |= fields.fixed(4) << 32
	d.session.dialect = sqlDialect{isMySQL: true, hasBackslashEscapes: true}
	return true
}
