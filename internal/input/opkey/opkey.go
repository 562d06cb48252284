// Package opkey finds the keys of an application's operations in the data of a service.
package opkey

import (
	"bytes"
	"slices"
)

// prefix begins each key, such as chaos-c4.17: the name of a namespace, a dot and a number.
const prefix = "chaos-"

// Find returns the different keys in some data, at most a number of them.
func Find(data []byte, most int) (keys []string) {
	for len(keys) < most {
		start := bytes.Index(data, []byte(prefix))
		if start < 0 {
			break
		}
		data = data[start:]
		length := keyLength(data)
		if key := string(data[:length]); length > 0 && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
		data = data[max(length, len(prefix)):]
	}
	return keys
}

// keyLength returns 0 unless the data begins with a key.
func keyLength(data []byte) int {
	const maxKey = 100
	data = data[:min(len(data), maxKey)]
	afterNamespace := bytes.TrimLeft(data, "abcdefghijklmnopqrstuvwxyz0123456789-")
	number, hasDot := bytes.CutPrefix(afterNamespace, []byte("."))
	rest := bytes.TrimLeft(number, "0123456789")
	if !hasDot || len(rest) == len(number) {
		return 0
	}
	return len(data) - len(rest)
}
