package jq

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"chaosctl/internal/input/bounded"
)

func parseWithLibrary(text string) (value any, ok bool) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	err := decoder.Decode(&value)
	return value, err == nil
}

func FuzzParseJSON(f *testing.F) {
	const sample = ` {"a": [1, -0.5e+3, 10, true, false, null, [], {}], "b\n": "\"\u00e4\ud800\\", "c": "ä", "c": ""}` + "\r\n\t"
	for i := range len(sample) {
		f.Add(sample[:i])
		f.Add(sample[:i] + sample[i+1:])
	}
	for _, text := range []string{"01", "+1", "1 2", "[1,]", "[,1]", `{"a":1,}`, "{1:2}", "{}]", "\"\xff\"", "\"\n\"", "12345678901234567890"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if bounded.CheckJSON(text) != nil {
			return
		}
		want, _ := parseWithLibrary(text)
		got, ok := parseJSON(text)
		if ok != json.Valid([]byte(text)) || ok && !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %#v, %v, want %#v", text, got, ok, want)
		}
	})
}

func BenchmarkParseJSON(b *testing.B) {
	rows := make([]string, 1000)
	for i := range rows {
		rows[i] = fmt.Sprintf(`{"key":"row-%020d","value":"%0100d","version":%d}`, i, i, i)
	}
	text := "[" + strings.Join(rows, ",") + "]"
	for name, parse := range map[string]func(string) (any, bool){"own": parseJSON, "library": parseWithLibrary} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				parse(text)
			}
		})
	}
}
