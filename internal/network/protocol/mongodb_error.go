package protocol

import (
	"encoding/binary"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// mongoErrors returns the errors that a command can get. Outside a transaction, the server itself retries a write after a conflict.
// It limits the time only of commands that ask for that.
func mongoErrors(document []bsonElement) ErrorSet {
	if len(document) == 0 {
		return 0
	}
	switch strings.ToLower(document[0].key) {
	case "insert", "update", "delete", "findandmodify":
		if isInMongoTransaction(document) {
			return deadlock
		}
	case "find", "aggregate", "count", "distinct":
		limit := findElement(document, "maxTimeMS").value
		if slices.ContainsFunc(limit, func(b byte) bool { return b != 0 }) {
			return timeout
		}
	}
	return 0
}

// substituteMongoCommand sends an unknown command. In a transaction it sends abortTransaction instead, because each error aborts one.
//
// That fails with NoSuchTransaction in two cases. If the command would have begun the transaction, it still gets its error. Otherwise the
// server has aborted the transaction earlier, and the client gets the response that its own command would have got.
func substituteMongoCommand(e ErrorSet, message []byte) ([]byte, responseEdit) {
	h, _ := parseMongoHeader(message)
	document := mongoDocument(h.operation, message[mongoHeaderSize:])
	standIn := bson.D{{Key: standInName, Value: 1}}
	mustSucceed := false
	if isInMongoTransaction(document) {
		standIn = abortCommand(document)
		mustSucceed = findElement(document, "startTransaction").key == ""
	}
	standIn = append(standIn, bson.E{Key: "$db", Value: "admin"})
	return encodeMongoMessage(h.id, 0, standIn), func(response []byte) ([]byte, bool) {
		h, _ := parseMongoHeader(response)
		if mustSucceed && mongoStatus(mongoDocument(h.operation, response[mongoHeaderSize:])) != OK {
			return response, false
		}
		return encodeMongoMessage(h.id, h.responseTo, mongoError(e)), true
	}
}

// abortCommand has the fields that all commands of a transaction must share.
func abortCommand(document []bsonElement) bson.D {
	command := bson.D{{Key: "abortTransaction", Value: 1}}
	for _, e := range document {
		if slices.Contains([]string{"lsid", "txnNumber", "autocommit", "apiVersion", "apiStrict", "apiDeprecationErrors"}, e.key) {
			command = append(command, bson.E{Key: e.key, Value: bson.RawValue{Type: bson.Type(e.kind), Value: e.encoded}})
		}
	}
	return command
}

func mongoError(e ErrorSet) bson.D {
	const maxTimeMSExpired, writeConflict = 50, 112
	if e == timeout {
		return bson.D{
			{Key: "ok", Value: 0.0},
			{Key: "errmsg", Value: "operation exceeded time limit"},
			{Key: "code", Value: maxTimeMSExpired},
			{Key: "codeName", Value: "MaxTimeMSExpired"},
		}
	}
	return bson.D{
		{Key: "errorLabels", Value: bson.A{"TransientTransactionError"}},
		{Key: "ok", Value: 0.0},
		{Key: "errmsg", Value: "Caused by :: Write conflict during plan execution and yielding is disabled. :: " +
			"Please retry your operation or multi-document transaction."},
		{Key: "code", Value: writeConflict},
		{Key: "codeName", Value: "WriteConflict"},
	}
}

func encodeMongoMessage(id, responseTo int, document bson.D) []byte {
	const flagsAndKindSize = 5
	body, _ := bson.Marshal(document) // If a client's field is malformed, the server refuses the empty message, as it would the original.
	var message []byte
	for _, field := range []int{mongoHeaderSize + flagsAndKindSize + len(body), id, responseTo, mongoMessage} {
		message = binary.LittleEndian.AppendUint32(message, uint32(field))
	}
	return slices.Concat(message, make([]byte, flagsAndKindSize), body)
}

func (d *mongoDecoder) peekResponse(data []byte) (size int, ids []int) {
	if !d.server.isBetweenFrames() {
		return 0, nil
	}
	if len(data) < mongoHeaderSize {
		return mongoHeaderSize, nil
	}
	h, isValid := parseMongoHeader(data)
	if !isValid {
		return 0, nil
	}
	return mongoHeaderSize + h.bodySize, []int{d.pending[h.responseTo]}
}
