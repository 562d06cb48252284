package describe

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
)

// position is the place of a key in the file.
type position struct{ line, column int }

// mistake is an error in a definition.
type mistake struct {
	position
	text string
}

func (p position) String() string { return fmt.Sprintf("line %d, column %d", p.line, p.column) }

// source says where the keys of a file are. Keys are named by their paths, such as node.env.HOME.
type source struct {
	positions map[string]position
	// blocks has the lines before the texts in which line breaks are kept, by the paths of their keys.
	blocks map[string]int
}

// has reports whether the file has a key.
func (s source) has(path string) bool {
	_, exists := s.positions[path]
	return exists
}

// mistakes collects the errors of a definition.
type mistakes struct {
	source
	all []mistake
}

// maxMistakes is the number of mistakes that are reported.
const maxMistakes = 50

// add adds an error about a key. If the file does not have it, the position is that of the section where it belongs.
func (m *mistakes) add(path, format string, args ...any) {
	m.addAt(m.position(path), path, format, args...)
}

// addInText adds an error in a line of a text with several lines.
func (m *mistakes) addInText(path string, line int, err error) {
	at := m.position(path)
	if before := m.blocks[path]; before > 0 {
		at = position{before + line, 1}
	}
	m.addAt(at, path, "%w", err)
}

func (m *mistakes) addAt(at position, path, format string, args ...any) {
	text := fmt.Errorf(format, args...).Error()
	if path != "" {
		text = path + ": " + text
	}
	m.all = append(m.all, mistake{at, fmt.Sprintf("%.2000s", text)})
}

func (m *mistakes) position(path string) position {
	for {
		if at, exists := m.positions[path]; exists || path == "" {
			return at
		}
		path = path[:max(0, strings.LastIndex(path, "."))]
	}
}

// err returns all mistakes in the order of the file, joined, or nil.
func (m *mistakes) err() error { return errors.Join(m.sorted()...) }

func (m *mistakes) sorted() []error {
	slices.SortStableFunc(m.all, func(a, b mistake) int {
		return cmp.Or(cmp.Compare(a.line, b.line), cmp.Compare(a.column, b.column), cmp.Compare(a.text, b.text))
	})
	var errs []error
	for i, one := range slices.Compact(slices.Clone(m.all)) {
		if i == maxMistakes {
			errs = append(errs, fmt.Errorf("%v: further mistakes are not shown", one.position))
			break
		}
		errs = append(errs, fmt.Errorf("%v: %s", one.position, one.text))
	}
	return errs
}

// forbid adds a mistake if the file has a key.
func (m *mistakes) forbid(path, reason string) {
	if m.has(path) {
		m.add(path, "%s", reason)
	}
}

func (m *mistakes) checkText(key, text string, v expand.Variables) {
	_, err := expand.Text(text, v)
	m.addTemplate(key, err)
}

// addTemplate adds the error of a template, unless it is nil.
func (m *mistakes) addTemplate(key string, err error) {
	if inText, ok := errors.AsType[*expand.Error](err); ok {
		m.addInText(key, inText.Line, err)
	} else if err != nil {
		m.add(key, "%w", err)
	}
}

// addFindings adds the mistakes of a request. Warnings reports the rest.
func (m *mistakes) addFindings(findings []request.Finding) {
	for _, f := range findings {
		if !f.IsWarning {
			m.addTemplate(f.Path, f.Err)
		}
	}
}
