package secret

import (
	"errors"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"chaosctl/internal/files/private"
	"chaosctl/internal/stdlib/each"
)

// Marker replaces a secret.
const Marker = "[redacted]"

// Lengths in bytes. Parts of a secret count, because messages truncate the text that they quote.
const (
	shortPart  = 8
	longPart   = 16
	minForData = 12 // a shorter secret may equal a part of a key by chance
)

// Redactor replaces secrets and their encoded forms by Marker. A nil Redactor changes nothing. It is safe for concurrent use.
type Redactor struct {
	text, data matcher
	learned    *learnedSet // nil unless it comes from Learning
}

// HasSecrets reports whether the redactor knows any secret or credential.
func (r *Redactor) HasSecrets() bool {
	return r != nil && (len(r.text.parts) > 0 || !r.learned.isEmpty())
}

// Finds reports whether a name, such as that of a request, holds a secret that the redactor knows.
func (r *Redactor) Finds(name string) bool {
	return r.HasSecrets() && r.LearnedText(r.text.replace(name)) != name
}

// Pattern returns a name with a * in place of each secret. That still matches the request or the table whose name contains a password.
func (r *Redactor) Pattern(name string) string {
	if !r.HasSecrets() {
		return name
	}
	return strings.ReplaceAll(r.LearnedText(r.text.replace(name)), Marker, "*")
}

// NewRedactor returns nil if there are no values.
func NewRedactor(values ...string) *Redactor { return newRedactor(values, shortPart) }

// NewPageRedactor is NewRedactor for documents, whose own words may equal short parts of a secret.
func NewPageRedactor(values ...string) *Redactor { return newRedactor(values, longPart) }

func newRedactor(values []string, part int) *Redactor {
	if len(values) == 0 {
		return nil
	}
	r := &Redactor{text: matcher{parts: map[string]bool{}}, data: matcher{parts: map[string]bool{}}}
	for _, value := range values {
		for _, form := range encodedForms(value) {
			if r.text.add(form, part); len(form) >= minForData {
				r.data.add(form, longPart)
			}
		}
	}
	return r
}

// Text returns free text without secrets. It must not be applied to JSON or other syntax: see Fields.
func (r *Redactor) Text(text string) string {
	if r == nil || text == "" {
		return text
	}
	text = r.LearnedText(r.text.replace(text)) // first, because its place in a text may not show where a value ends
	if r.learned == nil {
		return text
	}
	return WithoutLiterals(WithoutRows(text), Prose)
}

// Error returns an error of the same kind whose message has no secret.
func (r *Redactor) Error(err error) error {
	if r == nil || err == nil || r.Text(err.Error()) == err.Error() {
		return err
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok { // each is reported alone
		return errors.Join(each.Map(joined.Unwrap(), r.Error)...)
	}
	return &redactedError{r.Text(err.Error()), err}
}

type redactedError struct {
	message string
	cause   error
}

func (e *redactedError) Error() string { return e.message }
func (e *redactedError) Unwrap() error { return e.cause }

// Log moves a log of bounded size to a path, which may be its own, and redacts it.
func (r *Redactor) Log(from, to string) error {
	content, err := os.ReadFile(from)
	if err == nil {
		err = os.Remove(from)
	}
	if err != nil {
		return err
	}
	return private.WriteFile(to, []byte(r.Text(string(content))))
}

// matcher finds the strings of a set.
type matcher struct {
	parts   map[string]bool
	lengths [256][]int // of the parts, by their first byte
}

// add adds all parts of a text that have a length, or the text itself if it is shorter.
func (m *matcher) add(text string, length int) {
	length = min(length, len(text))
	for i := 0; i+length <= len(text); i++ {
		if part := text[i : i+length]; strings.TrimSpace(part) != "" {
			if m.parts[part] = true; !slices.Contains(m.lengths[part[0]], length) {
				m.lengths[part[0]] = append(m.lengths[part[0]], length)
			}
		}
	}
}

// replace puts one Marker in the place of matches that overlap. It keeps existing markers, so that a text can pass twice.
func (m *matcher) replace(text string) string {
	if len(m.parts) == 0 {
		return text
	}
	var out strings.Builder
	done := 0 // bytes of the text that are copied or replaced
	for i := 0; i < len(text); i++ {
		if i >= done && strings.HasPrefix(text[i:], Marker) {
			i += len(Marker) - 1
			continue
		}
		for _, length := range m.lengths[text[i]] {
			end := i + length
			if end > len(text) || !m.parts[text[i:end]] || !utf8.RuneStart(text[i]) && i >= done {
				continue
			}
			if i >= done {
				out.WriteString(text[done:i] + Marker)
			}
			for end < len(text) && !utf8.RuneStart(text[end]) {
				end++
			}
			done = max(done, end)
		}
	}
	return out.String() + text[done:]
}
