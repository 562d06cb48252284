// Package envfile reads files such as .env, in the format of Docker Compose.
package envfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"

	"chaosctl/internal/input/textfile"
)

const maxSize = 1 << 20

// Read returns the variables of a file. A value may name those of lookup, and else those of earlier lines. Errors quote no value.
func Read(path string, lookup dotenv.LookupFn) (map[string]string, error) {
	text, err := textfile.Read(path, maxSize)
	if err != nil {
		return nil, err
	}
	return parse(path, text, lookup)
}

func parse(path, text string, lookup dotenv.LookupFn) (map[string]string, error) {
	if last := text[strings.LastIndex(text, "\n")+1:]; !strings.ContainsAny(last, "=:") { // it would become a value without a name
		text += "\n"
	}
	values, err := dotenv.UnmarshalWithLookup(text, lookup)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, withoutValue(err))
	}
	return values, nil
}

// withoutValue cuts the line out of an error of the parser, because it may hold a credential.
func withoutValue(err error) error {
	if _, isInvalid := errors.AsType[*template.InvalidTemplateError](err); isInvalid {
		return errors.New("a value has an invalid ${...}: put it in single quotes to keep it as it is")
	}
	quotesLine := regexp.MustCompile(`^line \d+: (unterminated quoted value|unexpected character .*? in variable name|key cannot contain a space)`)
	if cause := quotesLine.FindString(err.Error()); cause != "" {
		return fmt.Errorf(`%s: write NAME=VALUE or NAME="VALUE"`, cause)
	}
	if line, hasNoName := strings.CutSuffix(err.Error(), ": key cannot be empty"); hasNoName {
		return fmt.Errorf("%s: a variable has no name: write NAME=VALUE", line)
	}
	return err
}

// Entries returns the variables of some files as NAME=VALUE, sorted. A later file wins. With an error, it returns those that it could read.
func Entries(paths []string) (entries []string, err error) {
	all := map[string]string{}
	for _, path := range paths {
		text, readErr := textfile.Read(path, maxSize)
		s := &scope{path: path, text: text, earlier: all}
		values, parseErr := parse(path, text, s.lookup)
		maps.Copy(all, values)
		err = cmp.Or(err, readErr, parseErr, s.err)
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		entries = append(entries, name+"="+all[name])
	}
	return entries, err
}

// scope has the variables that the values of one file may name. The user's environment is not among them, because neither a sandbox nor
// a worker has it.
type scope struct {
	path, text string
	earlier    map[string]string // of other files
	err        error
}

// lookup keeps the $word in PASSWORD=pa$word if no variable has that name. Compose would drop it, but the dotenv libraries do not.
func (s *scope) lookup(name string) (string, bool) {
	line := regexp.MustCompile(`(?m)^[ \t]*(?:export[ \t]+)?` + regexp.QuoteMeta(name) + `[ \t]*[=:].*`).FindString(s.text)
	isNamedIn := func(text string) bool {
		return strings.Contains(text, "$"+name) || strings.Contains(text, "${"+name+"}")
	}
	if line != "" && !isNamedIn(line) && !strings.Contains(line, "${"+name+":") {
		return "", false // the parser then asks the earlier lines
	}
	value, isSet := s.earlier[name]
	switch {
	case isSet, !isNamedIn(s.text): // the latter has a default
		return value, isSet
	case name == "PATH":
		return os.Getenv(name), true
	case name == "PWD":
		return filepath.Dir(s.path), true
	case os.Getenv(name) != "":
		s.err = fmt.Errorf("%s: it uses $%s of your environment, which nodes do not get: set that in an earlier line or env_file", s.path, name)
	case strings.Contains(s.text, "$"+name):
		value = "$" + name
	}
	return value, true
}
