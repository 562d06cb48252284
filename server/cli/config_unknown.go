package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/BurntSushi/toml"
	"github.com/xrash/smetrics"
)

// setting is a key or table of a configuration file.
type setting struct {
	key  toml.Key
	text string // of the file
}

// describe names the setting and its line, but not its value.
func (s setting) describe() string {
	if table := s.key[:len(s.key)-1]; len(table) > 0 {
		return fmt.Sprintf("line %d: the setting %q is unknown in the table %q", s.line(), s.name(), strings.Join(table, "."))
	}
	return fmt.Sprintf("line %d: the setting %q is unknown", s.line(), s.name())
}

func (s setting) name() string { return s.key[len(s.key)-1] }

// resemblesAPIKey reports whether the name is api_key with other case or separators, and at most two typing errors.
func (s setting) resemblesAPIKey() bool {
	return slices.ContainsFunc([]string{s.name(), strings.Join(s.key, "")}, func(name string) bool {
		return smetrics.WagnerFischer(lowerAlphanumerics(name), "apikey", 1, 1, 1) <= 2
	})
}

// namesCredential reports whether the name is one that other programs use for their keys.
func (s setting) namesCredential() bool {
	name := lowerAlphanumerics(s.name())
	for _, prefix := range []string{"api", "auth", "access", "bearer", "secret", "http", "server", "aimemory"} {
		if strings.Contains(name, prefix+"key") || strings.Contains(name, prefix+"token") || strings.Contains(name, prefix+"secret") {
			return true
		}
	}
	return slices.Contains([]string{"key", "keys", "keyapi", "token", "secret", "password"}, name)
}

func lowerAlphanumerics(name string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			return -1
		}
		return unicode.ToLower(c)
	}, name)
}

// line returns the line of the setting. In an array of tables, that is the last line with its name.
func (s setting) line() int {
	var root toml.Primitive
	metadata, err := toml.Decode(s.text, &root)
	if err != nil {
		return 0
	}
	// The library reveals positions only in errors, so the value is decoded into a type that refuses it.
	value, _ := findValue(&metadata, root, s.key)
	refusal, _ := errors.AsType[toml.ParseError](metadata.PrimitiveDecode(value, &refusedValue{}))
	return 1 + strings.Count(s.text[:min(refusal.Position.Start, len(s.text))], "\n")
}

type refusedValue struct{}

func (*refusedValue) UnmarshalTOML(any) error { return errors.ErrUnsupported }

// findValue follows a key through tables and arrays.
func findValue(metadata *toml.MetaData, value toml.Primitive, key toml.Key) (toml.Primitive, bool) {
	if len(key) == 0 {
		return value, true
	}
	var array []toml.Primitive
	if metadata.PrimitiveDecode(value, &array) == nil {
		for _, element := range array {
			if found, ok := findValue(metadata, element, key); ok {
				return found, true
			}
		}
	}
	var table map[string]toml.Primitive
	if metadata.PrimitiveDecode(value, &table) == nil {
		if child, ok := table[key[0]]; ok {
			return findValue(metadata, child, key[1:])
		}
	}
	return value, false
}
