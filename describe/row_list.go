package describe

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/input/clip"
)

// rowsOf returns the rows in a response to read_all: an object with the values by their keys, or a list of objects with the fields key
// and value. Rows whose keys lack the prefix are someone else's, and may have any form.
func rowsOf(ctx context.Context, got request.Response, prefix string) ([]cluster.Row, error) {
	if got.Result.NotFound {
		return nil, nil
	}
	results, err := got.Values(ctx)
	if err != nil {
		return nil, err
	}
	isOwn := func(key string) bool { return strings.HasPrefix(key, prefix) }
	var rows []cluster.Row
	for _, result := range results {
		elements, isList := result.([]any)
		if object, isObject := result.(map[string]any); isObject && (!isRow(object) || slices.ContainsFunc(slices.Collect(maps.Keys(object)), isOwn)) {
			if got.HasVersions() && len(object) > 0 {
				return nil, errors.New("with version, read_all must find objects with key, value and the version")
			}
			rows = slices.Grow(rows, len(object))
			for key, value := range object {
				rows = append(rows, cluster.Row{ID: key, Value: jq.Text(value)})
			}
			continue
		}
		if !isList {
			elements = []any{result}
		}
		for _, element := range elements {
			object, _ := element.(map[string]any)
			if key, hasKey := object["key"].(string); !isRow(object) && (!hasKey || isOwn(key)) {
				text, _ := json.Marshal(element)
				return nil, errors.New("read_all must find an object with all values by key, or objects with key and value, not " + clip.Head(string(text), 100))
			}
			row := cluster.Row{ID: jq.Text(object["key"]), Value: jq.Text(object["value"])}
			if isOwn(row.ID) {
				if row.Version, err = got.Version(ctx, object); err != nil {
					return nil, err
				}
			}
			rows = append(rows, row)
		}
	}
	return rows, nil
}

// isRow reports whether an object has a key and its value. It may have other fields, such as a version.
func isRow(object map[string]any) bool {
	_, hasKey := object["key"]
	_, hasValue := object["value"]
	return hasKey && hasValue
}
