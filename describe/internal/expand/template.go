// Package expand fills in the templates of a description, within limits.
package expand

import (
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"strings"
	"text/template"
	"text/template/parse"

	"chaosctl/cluster"
)

const rejectMissingKeys = "missingkey=error"

// Template is a parsed text. It is safe for concurrent use.
type Template struct {
	text   string
	parsed *template.Template // nil for a text without actions
	err    error

	isPlain bool // it calls no function, so all expansions can share it
}

// Parse parses a text. Expand returns its mistakes.
func Parse(text string) Template {
	t := Template{text: text}
	if strings.Contains(text, "{{") {
		t.parsed, t.err = parseTemplate(text)
		t.isPlain = t.err == nil && !callsFunction(text)
	}
	return t
}

// Expand returns the text with its variables filled in.
func (t Template) Expand(v Variables) (string, error) {
	if t.err != nil {
		return "", t.err
	}
	if t.parsed == nil {
		return t.text, nil
	}
	if t.isPlain {
		out := &expansion{structures: v.structures}
		return out.run(t.parsed, v)
	}
	own, err := t.parsed.Clone() // its functions count the work of one expansion
	if err != nil {
		return "", err
	}
	return execute(own, v)
}

// execute binds the functions of an unshared template to a new expansion, and runs it.
func execute(own *template.Template, v Variables) (string, error) {
	out := &expansion{structures: v.structures}
	if v.Seed != 0 { // the same template draws the same numbers in a retry
		out.random = rand.New(rand.NewPCG(v.Seed, uint64(crc32.ChecksumIEEE([]byte(own.Root.String())))))
	}
	if v.Choices != 0 {
		out.choices = rand.New(rand.NewPCG(v.Choices, uint64(crc32.ChecksumIEEE([]byte(own.Root.String())))))
	}
	return out.run(own.Funcs(out.functions(v)).Option(rejectMissingKeys), v)
}

// callsFunction reports whether a valid template calls a function. A parser that knows no functions rejects it then.
func callsFunction(text string) bool {
	_, err := parse.Parse("", text, "", "")
	return err != nil
}

// Text parses and expands a text.
func Text(text string, v Variables) (string, error) { return Parse(text).Expand(v) }

var (
	actionPattern = regexp.MustCompile(`\{\{[^}]*`)
	fieldPattern  = regexp.MustCompile(`\.\w+`)
)

// Used returns the names of the variables in a text.
func Used(text string) (names []string) {
	for _, action := range actionPattern.FindAllString(text, -1) {
		for _, field := range fieldPattern.FindAllString(action, -1) {
			names = append(names, field[1:])
		}
	}
	return names
}

func parseTemplate(text string) (*template.Template, error) {
	t, err := template.New("").Option(rejectMissingKeys).Funcs(new(expansion).functions(Variables{})).Parse(text)
	if err != nil {
		return nil, newError(err, Variables{})
	}
	for _, defined := range t.Templates() {
		markSteps(defined.Root)
	}
	return t, nil
}

func (e *expansion) run(t *template.Template, v Variables) (string, error) {
	err := t.Execute(e, v.Fields)
	if tooLarge, ok := errors.AsType[*cluster.LimitError](err); ok {
		return "", tooLarge
	} else if err != nil {
		return "", newError(err, v)
	}
	return e.text.String(), nil
}
