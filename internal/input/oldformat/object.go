package oldformat

import (
	"bytes"
	"encoding/json"
	"maps"
)

// object is a decoded JSON object. A missing or damaged one is nil, which has no keys.
type object = map[string]any

// decode returns the object in a text that contains a marker, or nil. It does not parse other texts, because most need no change.
func decode(text []byte, marker string) object {
	if !bytes.Contains(text, []byte(marker)) || !json.Valid(text) {
		return nil
	}
	var o object
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // nanoseconds do not fit into a float64
	if decoder.Decode(&o) != nil {
		return nil
	}
	return o
}

// edit changes the object in a text that contains a marker.
func edit(text []byte, marker string, change func(object)) []byte {
	o := decode(text, marker)
	if o == nil {
		return text
	}
	change(o)
	return encode(o)
}

func encode(value any) []byte {
	text, _ := json.Marshal(value) // it was decoded from JSON
	return text
}

func has(o object, key string) bool {
	_, found := o[key]
	return found
}

func child(o object, key string) object {
	c, _ := o[key].(object)
	return c
}

func textOf(o object, key string) string {
	text, _ := o[key].(string)
	return text
}

func list(o object, key string) []any {
	l, _ := o[key].([]any)
	return l
}

// children returns the objects in a list.
func children(o object, key string) []object {
	var found []object
	for _, element := range list(o, key) {
		if c, ok := element.(object); ok {
			found = append(found, c)
		}
	}
	return found
}

// names maps old names to present ones.
type names map[string]string

// renameKeys renames the keys of objects.
func (n names) renameKeys(objects ...object) {
	for _, o := range objects {
		renamed := object{}
		for old, present := range n {
			if value, found := o[old]; found {
				renamed[present] = value
				delete(o, old)
			}
		}
		maps.Copy(o, renamed)
	}
}

// renameValues renames the value of a key in objects.
func (n names) renameValues(key string, objects ...object) {
	for _, o := range objects {
		if has(o, key) {
			o[key] = n.present(o[key])
		}
	}
}

func (n names) present(value any) any {
	if old, ok := value.(string); ok && n[old] != "" {
		return n[old]
	}
	return value
}

func stageNames() names { return names{"boot": "start", "steady": "warmup", "verify": "final_read"} }

func checkerNames() names {
	return names{
		"effect": "fault_effect", "exercised": "fault_coverage", "own_disk": "crash_durability", "regressed": "monotonic_reads",
		"deleted_returned": "resurrected", "stale_then_recovered": "late_replication", "recovered": "unknown_writes",
	}
}

// faultNames has the names that mean another fault today.
func faultNames() names { return names{"drop_random_acks": "pause"} }
