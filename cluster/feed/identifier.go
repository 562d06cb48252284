package feed

import "strings"

// Identifier returns a string as the value of a column in Change.Key. The judge splits a JSON object into columns, also one inside a
// string, and would then miss the key. So a string that may be an object gets a prefix.
func Identifier(text string) string {
	if strings.HasPrefix(text, "{") {
		return "#" + text
	}
	return text
}
