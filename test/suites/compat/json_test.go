//go:build e2e

package compat_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

type set = map[string]bool

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// requireAll reports each name of the release that is missing.
func requireAll(t *testing.T, where string, released, current set) {
	t.Helper()
	if len(released) == 0 {
		t.Errorf("%s: found nothing to compare in the release", where)
	}
	for _, name := range sortedKeys(released) {
		if !current[name] {
			t.Errorf("%s: %s is gone", where, name)
		}
	}
}

// requireValues reports the lostValues.
func requireValues(t *testing.T, where string, released, current any, ignored ...string) {
	t.Helper()
	for _, lost := range lostValues(where, released, current, ignored...) {
		t.Error(lost)
	}
}

func decode(t *testing.T, text string) any {
	t.Helper()
	var value any
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%v in %.500q", err, text)
	}
	return value
}

func encode(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// keySet returns the names of the fields of an object.
func keySet(object any) set {
	names := set{}
	members, _ := object.(map[string]any)
	for name := range members {
		names[name] = true
	}
	return names
}

// at follows names of fields and indexes of lists. It returns nil if one is missing.
func at(value any, path ...any) any {
	for _, step := range path {
		object, _ := value.(map[string]any)
		list, _ := value.([]any)
		if index, ok := step.(int); ok && index < len(list) {
			value = list[index]
		} else {
			value = object[fmt.Sprint(step)]
		}
	}
	return value
}

// fields returns the path of each field, such as ".memories[].id", and again with its type unless it is null.
func fields(value any) set {
	found := set{}
	var visit func(path string, value any)
	visit = func(path string, value any) {
		switch value := value.(type) {
		case map[string]any:
			for name, member := range value {
				found[path+"."+name] = true
				visit(path+"."+name, member)
			}
		case []any:
			for _, item := range value {
				visit(path+"[]", item)
			}
		case nil:
		default:
			found[fmt.Sprintf("%s as %T", path, value)] = true
		}
	}
	visit("", value)
	return found
}

// lostValues returns the values of a release that differ now. New fields do not count, nor do those with the ignored names.
func lostValues(path string, released, current any, ignored ...string) []string {
	var lost []string
	switch released := released.(type) {
	case map[string]any:
		for _, name := range sortedKeys(released) {
			if !slices.Contains(ignored, name) {
				lost = append(lost, lostValues(path+"."+name, released[name], at(current, name), ignored...)...)
			}
		}
	case []any:
		if list, _ := current.([]any); len(list) != len(released) {
			return []string{fmt.Sprintf("%s has %d items, but had %d", path, len(list), len(released))}
		}
		for i, item := range released {
			lost = append(lost, lostValues(fmt.Sprintf("%s[%d]", path, i), item, at(current, i), ignored...)...)
		}
	default:
		if released != current {
			lost = append(lost, fmt.Sprintf("%s is %v, but was %v", path, current, released))
		}
	}
	return lost
}

func TestComparisons(t *testing.T) {
	t.Parallel()
	released := decode(t, `{"rows": [{"id": 1, "note": null}], "time": 1, "tags": ["a"]}`)
	current := decode(t, `{"rows": [{"id": "1", "new": 1}], "time": 2, "tags": []}`)
	for name, test := range map[string]struct{ got, want any }{
		"fields":      {fields(at(released, "rows")), set{"[].id": true, "[].id as float64": true, "[].note": true}},
		"lost values": {lostValues("", released, current, "time"), []string{".rows[0].id is 1, but was 1", ".tags has 0 items, but had 1"}},
		"same values": {lostValues("", released, released), []string(nil)},
	} {
		if diff := cmp.Diff(test.want, test.got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
