package jq

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/itchyny/gojq"
)

// Text returns a string as it is, and any other value as JSON.
func Text(value any) string {
	if text, ok := value.(string); ok {
		return text
	}
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Sprint(value)
	}
	return string(text)
}

// AsJSON returns a text that is no JSON as a string.
func AsJSON(text string) json.RawMessage {
	if json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	quoted, _ := json.Marshal(strings.TrimSuffix(text, "\n")) // a string is always valid
	return quoted
}

// Encode returns an output of a program as JSON.
func Encode(value any) json.RawMessage {
	text, _ := gojq.Marshal(value) // it accepts all outputs
	return text
}

// IsFalse reports whether jq takes a value for false.
func IsFalse(value any) bool { return value == nil || value == false }
