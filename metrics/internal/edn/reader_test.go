// These tests compute a lot in one goroutine.
//ci:race never

package edn

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"unicode"
)

// readAll returns each map after its line.
func readAll(text string) (string, error) {
	r, err := NewReader(strings.NewReader(text)), error(nil)
	var all []string
	for err == nil {
		var m Value
		var line int
		if m, line, err = r.Next(); err == nil {
			all = append(all, fmt.Sprint(line, m))
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.Join(all, "; "), err
}

func valid() map[string]string {
	return map[string]string{
		"":                                       "",
		"{:a 1}\r\n{:a -2N, :b nil}":             "1 {:a 1}; 2 {:a -2 :b nil}",
		"; note\n[{:a (1 2)} ; x\n {}]\n":        "2 {:a [1 2]}; 3 {}",
		"(#jepsen.history.Op{:a #{1.5}})":        "1 {:a #{1.5}}",
		"#_{:a 1} {:a #_ 2 3 #_4}":               "1 {:a 3}",
		`[{"a":1,"b" : [null,true,"\"\u00e4"]}]`: `1 {"a" 1 "b" [nil true "\"ä"]}`,
		"\ufeff{:a \"x\ny\"} {}":                 `1 {:a "x\ny"}; 2 {}`,
		"\xff\xfe{\x00:\x00a\x00 \x001\x00}\x00": "1 {:a 1}",
		`{:e #object[a.B 0x1f "}"] :c \} :p #"\d" :n ##NaN :o #<A <b> }> :r 1/2}`: `1 {:c \\} :e [a.B 0x1f "}"] :n ##NaN :o #<> :p "\\d" :r 1/2}`,
	}
}

func TestValid(t *testing.T) {
	t.Parallel()
	for text, want := range valid() {
		if got, err := readAll(text); got != want || err != nil {
			t.Errorf("%q: got %s, %v, want %s", text, got, err, want)
		}
	}
}

func TestInvalid(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"[{}\n{}":                             "line 2: the file ends before the ']' of the list that begins in line 1",
		"{}\n{:a [1":                          "line 2: the file ends before the ']'",
		"{:a \"x\n":                           "line 2: the file ends in the string that begins in line 1",
		"{:a #<x":                             "line 1: the file ends where a value is expected",
		"\n\n{:a}":                            "line 3: the map that begins in line 3 has a key without a value",
		"{:a [1}":                             "line 1: unexpected '}'",
		"{}\n0 :invoke :read nil":             "line 2: expected an operation",
		"{}\n\x00":                            "line 2: the byte 0x00",
		"\x1f\x8b\x08":                        "line 1: the file is compressed",
		"{:a " + strings.Repeat("[", 1e6):     "line 1: values are nested more than 100 deep",
		strings.Repeat("#_", 1e6):             "line 1: values are nested more than 100 deep",
		strings.Repeat("#a ", 1e6):            "line 1: values are nested more than 100 deep",
		"{:a [" + strings.Repeat("1 ", 1<<20): "line 1: an operation may have at most 1048576 values",
		"{:a " + strings.Repeat("a", 17<<20):  "line 1: an operation may have at most 16 MiB",
	} {
		if _, err := readAll(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.20q: got %v, want %s", text, err, want)
		}
	}
}

// FuzzReader checks that the reader ends, prints no control characters, and accepts every flat enough object of JSON.
func FuzzReader(f *testing.F) {
	for text := range valid() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := readAll(text)
		if message := fmt.Sprint(got, err); strings.ContainsFunc(message, unicode.IsControl) {
			t.Errorf("control characters in %q", message)
		}
		isObject := strings.HasPrefix(text, "{") && json.Valid([]byte(text))
		if err != nil && isObject && strings.Count(text, "[")+strings.Count(text, "{") < maxDepth {
			t.Errorf("valid JSON: %v", err)
		}
	})
}
