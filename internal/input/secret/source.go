// Package secret keeps credentials out of all that chaosctl prints and stores. It reads declared secrets from their sources, and recognizes
// undeclared ones. Settings get placeholders, which a replay fills again. All other text gets Marker.
package secret

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/userpath"
)

// MaxSize is the size in bytes of the largest value.
const MaxSize = 16 << 10

// Values holds secrets by name. A field of this type has the tag json:"-", unless its struct only travels through a pipe.
type Values map[string]string

// Redactor returns nil if there are no values.
func (v Values) Redactor() *Redactor { return NewRedactor(slices.Collect(maps.Values(v))...) }

// With returns the secrets and other settings in one map.
func (v Values) With(settings map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, settings)
	maps.Copy(all, v)
	return all
}

// UsedIn returns the secrets that occur in some words.
func (v Values) UsedIn(words []string) (used []string) {
	text := strings.Join(words, "\x00")
	for _, value := range v {
		if NewRedactor(value).Text(text) != text {
			used = append(used, value)
		}
	}
	return used
}

// Source says where a value comes from. It is safe to store.
type Source struct {
	Name string `json:"name"`
	Env  string `json:"env,omitempty"`
	File string `json:"file,omitempty"` // absolute, or under ~/
}

// ErrMissing reports that a source has no value.
var ErrMissing = errors.New("has no value")

// variable can supply every value, also one that came from a flag or from a file on another host.
func (s Source) variable() string {
	return "CHAOSCTL_VAR_" + strings.ToUpper(strings.ReplaceAll(s.Name, "-", "_"))
}

// Read returns the value without its line end. An empty one is missing, because CI systems pass undefined secrets that way.
func (s Source) Read() (string, error) {
	for _, name := range []string{s.variable(), s.Env} {
		if value := textfile.Secret(os.Getenv(name)); value != "" {
			return value, Check(s.Name, value)
		}
	}
	if s.File == "" {
		return "", s.Missing()
	}
	var text string
	path, err := userpath.Expand(s.File)
	if err == nil {
		text, err = textfile.Read(path, MaxSize)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read the var %s: %w", s.Name, err)
	}
	if text = textfile.Secret(text); text == "" {
		return "", s.Missing()
	}
	return text, Check(s.Name, text)
}

// Missing returns ErrMissing with its remedy.
func (s Source) Missing() error {
	remedy := "set the environment variable " + s.variable()
	if s.Env != "" {
		remedy = "set the environment variable " + s.Env
	}
	if s.File != "" {
		remedy = "write it to the file " + s.File + ", or " + remedy
	}
	return fmt.Errorf("the var %s %w: %s", s.Name, ErrMissing, remedy)
}

// Check returns an error, without the value, if a value cannot be passed on unchanged.
func Check(name, value string) error {
	if len(value) > MaxSize || !utf8.ValidString(value) || strings.Contains(value, "\x00") {
		return fmt.Errorf("the var %s must be UTF-8 text of at most %d KiB", name, MaxSize>>10)
	}
	return nil
}

// Sources are those of all secrets of a campaign.
type Sources []Source

// Read returns all values. The error joins those of the sources.
func (all Sources) Read() (_ Values, err error) {
	values := Values{}
	for _, s := range all {
		value, problem := s.Read()
		values[s.Name], err = value, errors.Join(err, problem)
	}
	return values, err
}

// HasFile reports whether a file is one of the sources, under any name.
func (all Sources) HasFile(file fs.FileInfo) bool {
	return slices.ContainsFunc(all, func(s Source) bool {
		path, _ := userpath.Expand(s.File) // Read reports the error
		info, err := os.Stat(path)
		return err == nil && os.SameFile(info, file)
	})
}
