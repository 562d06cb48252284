package mongofeed

import (
	"errors"
	"slices"
	"strconv"

	"go.mongodb.org/mongo-driver/v2/bson"
)

var errUnknownDelta = errors.New("unknown format of an update")

// applyUpdate returns a document after an update in the oplog, which is a whole new document or a delta.
//
// A delta has the results of the operators, in sections: "u" updates fields, "i" inserts them, "d" deletes them, and "s" with a name is
// the delta of that field. The delta of an array has "a", a new length in "l", and "u" or "s" with an index. So {$inc: {total: 5},
// $push: {items: "b"}} may become {u: {total: 12}, sitems: {a: true, u1: "b"}}.
func applyUpdate(document, update bson.Raw) (bson.Raw, error) {
	if !update.Lookup(idField).IsZero() {
		return update, nil
	}
	if document == nil { // The copy was read after a later deletion.
		return nil, nil
	}
	var fields bson.D
	var parsed struct {
		Delta bson.D `bson:"diff"`
	}
	if err := errors.Join(bson.Unmarshal(document, &fields), bson.Unmarshal(update, &parsed)); err != nil {
		return nil, err
	}
	if parsed.Delta == nil {
		return nil, errUnknownDelta
	}
	patched, err := patch(fields, parsed.Delta)
	if err != nil {
		return nil, err
	}
	return bson.Marshal(patched)
}

func patch(value, delta any) (any, error) {
	sections, _ := delta.(bson.D)
	isForArray := len(sections) > 0 && sections[0].Key == "a"
	if array, isArray := value.(bson.A); isArray && isForArray {
		return patchArray(array, sections[1:])
	}
	if document, isDocument := value.(bson.D); isDocument && !isForArray {
		return patchDocument(document, sections)
	}
	return nil, errUnknownDelta
}

func patchDocument(document, sections bson.D) (_ bson.D, err error) {
	indexOf := func(name string) int {
		return slices.IndexFunc(document, func(e bson.E) bool { return e.Key == name })
	}
	for _, section := range sections {
		kind, name := cutKind(section.Key)
		fields, _ := section.Value.(bson.D)
		switch {
		case kind == "s" && indexOf(name) >= 0:
			field := &document[indexOf(name)]
			if field.Value, err = patch(field.Value, section.Value); err != nil {
				return nil, err
			}
		case kind == "d", kind == "u", kind == "i":
			for _, field := range fields {
				document = setField(document, indexOf(field.Key), field, kind == "d")
			}
		default:
			return nil, errUnknownDelta
		}
	}
	return document, nil
}

// setField takes the index of the field, or -1.
func setField(document bson.D, index int, field bson.E, isDeleted bool) bson.D {
	switch {
	case isDeleted && index >= 0:
		return slices.Delete(document, index, index+1)
	case isDeleted:
	case index >= 0:
		document[index] = field
	default:
		return append(document, field)
	}
	return document
}

func patchArray(array bson.A, sections bson.D) (bson.A, error) {
	for _, section := range sections {
		kind, digits := cutKind(section.Key)
		if length, isNumber := section.Value.(int32); kind == "l" && isNumber {
			array = padded(array, int(length))[:length]
			continue
		}
		index, err := strconv.Atoi(digits)
		switch {
		case err != nil:
		case kind == "u":
			array = padded(array, index+1)
			array[index] = section.Value
		case kind == "s" && index < len(array):
			array[index], err = patch(array[index], section.Value)
		default:
			err = errUnknownDelta
		}
		if err != nil {
			return nil, err
		}
	}
	return array, nil
}

// padded appends nulls up to a length.
func padded(array bson.A, length int) bson.A {
	return append(array, make(bson.A, max(0, length-len(array)))...)
}

// cutKind splits the name of a section after its first letter.
func cutKind(section string) (kind, rest string) {
	end := min(1, len(section))
	return section[:end], section[end:]
}
