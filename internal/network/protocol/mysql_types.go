package protocol

import (
	"bytes"
	"slices"
)

// mysqlOwedTypes gives the server the types of parameters that a stand-in has kept from it.
//
// Some clients send the types only with the first execution of a statement. Suppose that this one gets a deadlock. After a real one, the
// server knows the types, but after the stand-in it could not read the retry. So the next execution gets them, unless it has its own.
type mysqlOwedTypes struct {
	byHandle map[string]mysqlTypes
	partial  []byte // the beginning of a packet
}

type mysqlTypes struct {
	layout  mysqlLayout
	encoded []byte // with the flag that announces them
}

// mysqlLayout describes the executions of one statement.
type mysqlLayout struct {
	parameters uint64
	hasNames   bool // and a count of its own
}

// countParameters reads the response to a preparation.
func countParameters(fields mysqlFields) uint64 {
	fields.take(6) // the handle and the columns
	return fields.fixed(2)
}

// findTypes returns where an execution has its flag and its types. Without types, that is one byte.
func (l mysqlLayout) findTypes(packet []byte) (start, end int) {
	fields := mysqlFields(packet)
	fields.take(mysqlHeaderSize + 10) // the command, the handle, the flags and the iterations
	count := l.parameters
	if l.hasNames {
		count = min(fields.lengthEncoded(), uint64(len(packet)))
	}
	fields.take((count + 7) / 8) // the nulls
	start = len(packet) - len(fields)
	if fields.fixed(1) == 0 {
		count = 0
	}
	for range count {
		fields.take(2)
		if l.hasNames {
			fields.take(fields.lengthEncoded())
		}
	}
	return start, len(packet) - len(fields)
}

// statementCommand returns zero values for a packet that begins no command.
func statementCommand(packet mysqlFields) (command uint64, handle string) {
	packet.take(3)
	if sequence := packet.fixed(1); sequence != 0 {
		return 0, ""
	}
	command = packet.fixed(1)
	return command, string(packet.take(4))
}

// keep takes a packet that the server does not get.
func (o *mysqlOwedTypes) keep(packet []byte, layout mysqlLayout) {
	command, handle := statementCommand(packet)
	if command != mysqlExecute || layout.parameters == 0 {
		return
	}
	if o.byHandle == nil || len(o.byHandle) >= maxStatements {
		o.byHandle = map[string]mysqlTypes{}
	}
	if start, end := layout.findTypes(packet); end > start+1 {
		o.byHandle[handle] = mysqlTypes{layout: layout, encoded: bytes.Clone(packet[start:end])}
	}
}

// restore passes on only whole packets while it owes types.
func (o *mysqlOwedTypes) restore(data []byte) (restored []byte) {
	if len(o.byHandle) == 0 {
		return data
	}
	o.partial = append(o.partial, data...)
	for size := mysqlPacketSize(o.partial); size <= len(o.partial); size = mysqlPacketSize(o.partial) {
		restored = append(restored, o.restorePacket(o.partial[:size])...)
		o.partial = o.partial[size:]
	}
	if len(o.byHandle) == 0 {
		restored = append(restored, o.partial...)
		o.partial = nil
	}
	return restored
}

func (o *mysqlOwedTypes) restorePacket(packet []byte) []byte {
	command, handle := statementCommand(packet)
	types, isOwed := o.byHandle[handle]
	if command == mysqlExecute || command == mariaDBBulkExecute || command == mysqlCloseStatement {
		delete(o.byHandle, handle)
	}
	if !isOwed || command != mysqlExecute {
		return packet
	}
	start, end := types.layout.findTypes(packet)
	if end != start+1 || len(packet)+len(types.encoded) >= mysqlFullPacket {
		return packet
	}
	return mysqlCommand(slices.Concat(packet[mysqlHeaderSize:start], types.encoded, packet[end:]))
}
