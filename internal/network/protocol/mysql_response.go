package protocol

// The first bytes of packets from the server.
const (
	mysqlOK          = 0x00
	mysqlFileRequest = 0xfb
	mysqlEOF         = 0xfe
	mysqlError       = 0xff
)

// The flags of the server's status.
const (
	mysqlAutocommit         = 0x002
	mysqlMoreResults        = 0x008
	mysqlCursorExists       = 0x040
	mysqlNoBackslashEscapes = 0x200
)

// mysqlState says which packet of a response comes next. Packets have no type, so their meaning depends on it.
type mysqlState int

const (
	mysqlComplete mysqlState = iota
	mysqlAwaitsPacket
	mysqlAwaitsLogin
	mysqlAwaitsHandle
	mysqlAwaitsResult
	mysqlAwaitsDefinitions // of columns and parameters
	mysqlAwaitsSeparator   // between columns and rows
	mysqlAwaitsRows
)

type mysqlCall struct {
	id               int
	state            mysqlState
	definitions      uint64
	afterDefinitions mysqlState
	prepared         statement
}

func (call *mysqlCall) awaitDefinitions(count uint64, next mysqlState) mysqlState {
	if count == 0 {
		return next
	}
	call.definitions = count
	call.afterDefinitions = next
	return mysqlAwaitsDefinitions
}

// advance returns the state of a call after the server's current packet.
func (d *mysqlDecoder) advance(c *cursor, call *mysqlCall) mysqlState {
	const fastLoginSucceeded = "\x01\x03" // of caching_sha2_password; an OK follows
	fields := mysqlFields(d.server.payload)
	first := fields.fixed(1)
	if first == mysqlError {
		return mysqlComplete
	}
	switch call.state {
	case mysqlAwaitsLogin:
		if string(d.server.payload) == fastLoginSucceeded {
			return mysqlAwaitsLogin
		}
		if first == mysqlOK {
			d.readStatus()
			if d.has(mysqlCompress | mysqlZstd) {
				c.obstacle = compressed
				c.decoder = &exchangeDecoder{count: handshakeExchanges}
			}
		}
	case mysqlAwaitsHandle:
		call.prepared.parameters = countParameters(fields)
		d.session.prepared.put(string(fields.take(4)), call.prepared)
		return call.awaitDefinitions(d.countDefinitions(fields), mysqlComplete)
	case mysqlAwaitsResult:
		if first == mysqlOK {
			return d.endResult()
		}
		return d.beginResultSet(call)
	case mysqlAwaitsDefinitions:
		return call.awaitDefinitions(call.definitions-1, call.afterDefinitions)
	case mysqlAwaitsSeparator:
		if d.readStatus()&mysqlCursorExists == 0 {
			return mysqlAwaitsRows
		}
	case mysqlAwaitsRows:
		if first == mysqlEOF && d.server.length < mysqlFullPacket { // a row begins like that if its first value has 16 MiB
			return d.endResult()
		}
		return mysqlAwaitsRows
	}
	return mysqlComplete
}

func mysqlStatus(packet mysqlFields) Status {
	const (
		unknownHandle    = 1243
		needsPreparation = 1615
	)
	if packet.fixed(1) != mysqlError {
		return OK
	}
	code := packet.fixed(2)
	if code == unknownHandle || code == needsPreparation {
		return Refused
	}
	return Failed
}

// countDefinitions returns how many packets follow the handle of a prepared statement.
func (d *mysqlDecoder) countDefinitions(fields mysqlFields) uint64 {
	columns := fields.fixed(2)
	parameters := fields.fixed(2)
	fields.take(3) // a filler and the warnings
	switch {
	case d.has(mysqlOptionalMetadata) && fields.fixed(1) == 0:
		return 0
	case d.has(mysqlDeprecateEOF):
		return columns + parameters
	}
	return columns + min(columns, 1) + parameters + min(parameters, 1)
}

func (d *mysqlDecoder) beginResultSet(call *mysqlCall) mysqlState {
	fields := mysqlFields(d.server.payload)
	columns := fields.lengthEncoded()
	if d.has(mysqlOptionalMetadata|mariaDBCacheMetadata) && len(fields) > 0 && fields[0] == 0 {
		columns = 0
	}
	if d.has(mysqlDeprecateEOF) {
		return call.awaitDefinitions(columns, mysqlAwaitsRows)
	}
	return call.awaitDefinitions(columns, mysqlAwaitsSeparator)
}

func (d *mysqlDecoder) endResult() mysqlState {
	if d.readStatus()&mysqlMoreResults != 0 {
		return mysqlAwaitsResult
	}
	return mysqlComplete
}

// readStatus returns the status in the current OK or EOF packet, and adapts the dialect to it.
func (d *mysqlDecoder) readStatus() uint64 {
	fields := mysqlFields(d.server.payload)
	first := fields.fixed(1)
	var affectedRows uint64
	if first == mysqlEOF && !d.has(mysqlDeprecateEOF) {
		fields.take(2) // the warnings
	} else {
		affectedRows = fields.lengthEncoded()
		fields.lengthEncoded() // the last generated ID
	}
	status := fields.fixed(2)
	d.errors.noteStatus(status, affectedRows)
	d.isInTransaction = status&mysqlInTransaction != 0
	d.session.isInTransaction = d.isInTransaction || status&mysqlAutocommit == 0
	d.session.dialect.hasBackslashEscapes = status&mysqlNoBackslashEscapes == 0
	return status
}
