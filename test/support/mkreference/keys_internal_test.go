package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"chaosctl/describe"
)

func TestEveryKeyHasOneText(t *testing.T) {
	t.Parallel()
	unexplained := keyTypes()
	for _, s := range keySections() {
		for _, k := range s.Keys {
			path, meaning := joinPath(s.Path, k[0]), k[2]
			if unexplained[path] == "" {
				t.Errorf("keys.yaml has %s twice, or descriptions have no such key", path)
			}
			if meaning != "" {
				delete(unexplained, path)
			}
		}
	}
	for path := range unexplained {
		t.Errorf("keys.yaml does not explain %s", path)
	}
}

// Reflection only imitates the decoder, which reads some sections in its own way.
func TestParserKnowsEveryKey(t *testing.T) {
	t.Parallel()
	for path := range keyTypes() {
		if isUnknownKey(path) {
			t.Errorf("the parser does not know %s", path)
		}
		if !isUnknownKey(path + "_misspelled") {
			t.Errorf("the parser does not reach %s", path)
		}
	}
}

func isUnknownKey(path string) bool {
	text := "x"
	for _, key := range slices.Backward(strings.Split(path, ".")) {
		key, isList := strings.CutSuffix(key, anyEntry)
		if isList {
			text = "[" + text + "]"
		}
		text = "{" + key + ": " + text + "}"
	}
	_, err := describe.Parse(text, ".")
	return strings.Contains(fmt.Sprint(err), "unknown key")
}
