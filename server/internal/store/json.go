package store

import (
	"bytes"
	"encoding/json"
)

// EncodeJSON is json.Marshal for values with items. It keeps the bytes of their metadata, in which json.Marshal would escape HTML.
func EncodeJSON(value any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), err
}
