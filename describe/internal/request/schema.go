package request

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
)

type object = map[string]any

// placeMark is the keyword with which a part of a schema names its place.
const placeMark = "$place"

// CompleteSchema adds the keys of requests to each part of a JSON schema that has "$place": NAME.
func CompleteSchema(sections []byte) ([]byte, error) {
	var root object
	if err := json.Unmarshal(sections, &root); err != nil {
		return nil, err
	}
	properties := object{}
	for _, k := range Keys() {
		property := object{"description": strings.ReplaceAll(k.Help, "`", "")}
		if err := json.Unmarshal([]byte(k.Schema), &property); err != nil {
			return nil, fmt.Errorf("the schema of %s: %w", k.Name, err)
		}
		properties[k.Name] = property
	}
	child(root, "$defs")["operation"] = object{"type": "object", "description": "all keys of a request", "properties": properties}
	fillPlaces(root)
	text, err := json.MarshalIndent(root, "", "  ")
	return append(text, '\n'), err
}

// child returns the object under a key, and adds it if it is missing.
func child(parent object, key string) object {
	found, exists := parent[key].(object)
	if !exists {
		found = object{}
		parent[key] = found
	}
	return found
}

func fillPlaces(part any) {
	switch part := part.(type) {
	case []any:
		for _, element := range part {
			fillPlaces(element)
		}
	case object:
		for _, value := range part {
			fillPlaces(value)
		}
		if name, isPlace := part[placeMark].(string); isPlace {
			delete(part, placeMark)
			fillPlace(part, Place(name))
		}
	}
}

func fillPlace(schema object, place Place) {
	properties := child(schema, "properties")
	for _, k := range Keys() {
		if k.IsIn(place) {
			properties[k.Name] = object{"$ref": "#/$defs/operation/properties/" + k.Name}
		}
	}
	var alternatives []object
	for _, key := range []string{httpForm, commandForm, methodForm, "steps"} {
		if properties[key] != nil {
			alternatives = append(alternatives, object{"required": []string{key}})
		}
	}
	maps.Copy(schema, object{
		"type":                 []string{"string", "number", "boolean", "object"},
		"pattern":              `\S`,
		"additionalProperties": false,
		"if":                   object{"type": "object"},
		"then":                 object{"oneOf": alternatives},
	})
}
