package protocol

import "strings"

// The types of BSON that commands and results have at their top level.
const (
	bsonDouble    = 1
	bsonString    = 2
	bsonDocument  = 3
	bsonArray     = 4
	bsonBinary    = 5
	bsonObjectID  = 7
	bsonBoolean   = 8
	bsonDate      = 9
	bsonNull      = 10
	bsonInt32     = 16
	bsonTimestamp = 17
	bsonInt64     = 18
)

type bsonElement struct {
	kind  int
	key   string
	value []byte // without its length; nil if it is cut off

	encoded []byte // the value with its length
}

// text returns "" unless the element is a string.
func (e bsonElement) text() string {
	if e.kind != bsonString {
		return ""
	}
	return strings.TrimSuffix(string(e.value), "\x00")
}

// bsonElements returns the top level of a document, up to the first element that is cut off or has another type.
func bsonElements(f wireFields) (elements []bsonElement) {
	f.take(4) // the length
	for kind := f.number(1); kind != 0; kind = f.number(1) {
		key := f.cString()
		start := f.data
		value := f.take(readBSONSize(&f, kind))
		elements = append(elements, bsonElement{kind: kind, key: key, value: value, encoded: start[:len(start)-len(f.data)]})
	}
	return elements
}

func readBSONSize(f *wireFields, kind int) int {
	switch kind {
	case bsonNull:
		return 0
	case bsonBoolean:
		return 1
	case bsonInt32:
		return 4
	case bsonDouble, bsonDate, bsonTimestamp, bsonInt64:
		return 8
	case bsonObjectID:
		return 12
	case bsonString:
		return f.littleInt32()
	case bsonBinary:
		return f.littleInt32() + 1 // with its subtype
	case bsonDocument, bsonArray:
		return f.littleInt32() - 4
	}
	return -1
}
