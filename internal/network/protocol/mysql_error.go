package protocol

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

const (
	mysqlHeaderSize    = 4
	mysqlInTransaction = 0x001 // a flag of the server's status
	mysqlDeadlock      = 1213  // the number of an error
)

// mysqlErrorState holds the facts about a connection on which its errors depend.
type mysqlErrorState struct {
	isMariaDB   bool
	hasChanges  bool // the open transaction has changed a row
	hasLongData bool // the server keeps a parameter for the next execution
}

func (s *mysqlErrorState) noteStatus(status, affectedRows uint64) {
	s.hasChanges = status&mysqlInTransaction != 0 && (s.hasChanges || affectedRows > 0)
}

// offerErrors follows the report of a query or an execution.
func (d *mysqlDecoder) offerErrors(c *cursor, s statement) {
	risk := s.risk
	commitsChanges := strings.HasPrefix(s.name, "COMMIT after") && !s.hasSeveral && d.errors.hasChanges && len(d.pending) == 1
	if commitsChanges {
		risk.errors = readOnly
	}
	offer := c.offerErrors(risk.errors, func(e ErrorSet, message []byte) ([]byte, responseEdit) {
		c.owedTypes.keep(message, mysqlLayout{parameters: s.parameters, hasNames: d.has(mysqlQueryAttributes)})
		return d.substitute(d.failure(e, risk), e == deadlock || commitsChanges)
	})
	if reason := d.hindrance(risk); reason != "" {
		offer.withhold(risk.errors, reason)
	} else {
		offer.ifWriting = risk.ifWriting
	}
	if d.client.payload[0] != mysqlQuery {
		d.errors.hasLongData = false
	}
}

// hindrance returns why no stand-in can replace the current command, or nothing.
func (d *mysqlDecoder) hindrance(risk sqlRisk) string {
	command := d.client.payload
	switch {
	case d.session.state.hasXA, d.session.state.hasTableLock:
		return "it ran under XA or LOCK TABLES"
	case risk.offset > 0:
		return "other statements preceded it in its query"
	case command[0] == mariaDBBulkExecute, d.errors.hasLongData, d.client.length == mysqlFullPacket:
		return "its parameters came in bulk or in several packets"
	case bytes.HasPrefix(command[1:], []byte(mariaDBLastStatement)):
		return "it came together with its preparation"
	}
	return ""
}

type mysqlFailure struct {
	number      uint64
	state, text string
}

func (d *mysqlDecoder) failure(e ErrorSet, risk sqlRisk) mysqlFailure {
	const isReadOnly = " server is running with the --read-only option so it cannot execute this statement"
	isWrite := risk.command != "" && !strings.HasPrefix(risk.command, "SELECT")
	switch {
	case e == deadlock:
		return mysqlFailure{mysqlDeadlock, "40001", "Deadlock found when trying to get lock; try restarting transaction"}
	case e == readOnly && d.errors.isMariaDB:
		return mysqlFailure{1290, "HY000", "The MariaDB" + isReadOnly}
	case e == readOnly:
		return mysqlFailure{1290, "HY000", "The MySQL" + isReadOnly}
	case d.errors.isMariaDB:
		return mysqlFailure{1969, "70100", "Query execution was interrupted (max_statement_time exceeded)"}
	case isWrite: // MySQL limits only the waits of a write
		return mysqlFailure{1205, "HY000", "Lock wait timeout exceeded; try restarting transaction"}
	}
	return mysqlFailure{3024, "HY000", "Query execution was interrupted, maximum statement execution time exceeded"}
}

// substitute lets the server raise the error, so that SHOW WARNINGS has it too.
func (d *mysqlDecoder) substitute(f mysqlFailure, rollsBack bool) ([]byte, responseEdit) {
	standIn := d.queryPacket(fmt.Sprintf("SIGNAL SQLSTATE '%s' SET MYSQL_ERRNO = %d, MESSAGE_TEXT = '%s'", f.state, f.number, f.text))
	if rollsBack {
		standIn = slices.Concat(d.queryPacket("ROLLBACK AND NO CHAIN NO RELEASE"), standIn)
	}
	return standIn, func(response []byte) ([]byte, bool) {
		if rollsBack {
			rollsBack = false
			d.errors.hasChanges = false
			return nil, false
		}
		fields := mysqlFields(response[mysqlHeaderSize:])
		return response, fields.fixed(1) == mysqlError && fields.fixed(2) == f.number
	}
}

func (d *mysqlDecoder) queryPacket(query string) []byte {
	payload := []byte{mysqlQuery}
	if d.has(mysqlQueryAttributes) {
		payload = append(payload, 0, 1) // no attributes, in one set
	}
	return mysqlCommand(fmt.Appendf(payload, "%s /* %s */", query, standInName))
}

func mysqlCommand(payload []byte) []byte {
	length := len(payload)
	return append([]byte{byte(length), byte(length >> 8), byte(length >> 16), 0}, payload...)
}

// mysqlPacketSize includes the header. It exceeds the data if that is incomplete.
func mysqlPacketSize(data mysqlFields) int { return mysqlHeaderSize + int(data.fixed(3)) }

func (d *mysqlDecoder) peekResponse(data []byte) (size int, ids []int) {
	if !d.server.frame.isBetweenFrames() || len(d.pending) == 0 || d.pending[0].state != mysqlAwaitsResult {
		return 0, nil
	}
	return mysqlPacketSize(data), []int{d.pending[0].id}
}
