package mongofeed

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"

	"github.com/google/uuid"
	"go.mongodb.org/mongo-driver/v2/bson"

	"chaosctl/cluster/feed"
	"chaosctl/internal/stdlib/each"
)

// dateLayout is RFC 3339 with the precision of BSON.
const dateLayout = "2006-01-02T15:04:05.000Z07:00"

// encodeRow returns a document as a plain JSON object, or nil for nil. A nested field is a column such as wallet.credit.
func encodeRow(document bson.Raw, isExcepted func(column string) bool) ([]byte, error) {
	if document == nil {
		return nil, nil
	}
	var fields bson.D
	if err := bson.Unmarshal(document, &fields); err != nil {
		return nil, err
	}
	row := plainObject(fields)
	leaveOut(row, "", isExcepted)
	switch id := row[idField].(type) {
	case map[string]any:
		text, err := json.Marshal(id)
		if err != nil {
			return nil, err
		}
		row[idField] = feed.Identifier(string(text))
	case string:
		row[idField] = feed.Identifier(id)
	}
	return json.Marshal(row)
}

func leaveOut(object map[string]any, prefix string, isExcepted func(column string) bool) {
	for name, value := range object {
		column := prefix + name
		if column == idField || column == "" {
			continue
		}
		if isExcepted(column) {
			delete(object, name)
		} else if inner, isObject := value.(map[string]any); isObject {
			leaveOut(inner, column+".", isExcepted)
		}
	}
}

func plainObject(fields bson.D) map[string]any {
	object := make(map[string]any, len(fields))
	for _, field := range fields {
		object[field.Key] = plainValue(field.Value)
	}
	return object
}

func plainValue(value any) any {
	switch v := value.(type) {
	case nil, bool, string, int32, int64:
		return v
	case bson.D:
		return plainObject(v)
	case bson.A:
		return append([]any{}, each.Map(v, plainValue)...)
	case bson.ObjectID:
		return v.Hex()
	case bson.DateTime:
		return v.Time().UTC().Format(dateLayout)
	case bson.Timestamp:
		return v.T // Its counter depends on timing.
	case float64:
		if !math.IsNaN(v) && !math.IsInf(v, 0) {
			return v
		}
	case bson.Decimal128:
		if text := v.String(); json.Valid([]byte(text)) {
			return json.Number(text)
		}
	case bson.Binary:
		if id, err := uuid.FromBytes(v.Data); err == nil && v.Subtype == bson.TypeBinaryUUID {
			return id.String()
		}
		return hex.EncodeToString(v.Data)
	}
	return fmt.Sprint(value)
}
