// Package fulltext parses search queries and counts their terms in texts. It splits words as SQLite's FTS5 does with
// the tokenizer unicode61, after Segment. Every input is valid.
package fulltext

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"chaosctl/internal/input/clip"
)

// MaxTerms bounds the terms of a query. The longest terms are kept, because they are usually the rarest.
const MaxTerms = 32

const (
	maxQuery     = 64 << 10 // bytes; the rest is ignored
	maxForm      = 1 << 10  // bytes
	maxFormWords = 16
)

// Term is a part of a query between blanks. It may have several words, separated by punctuation.
type Term struct {
	// Forms holds the term as typed and, if different, without the characters that ai-memory 0.6.0 drops:
	// "well-known" is also found as "wellknown". A text matches if it contains one of the forms.
	Forms []string
	// Optional is set if the term has no letter or digit, such as an emoji. The index may not contain such a term, so
	// it is ignored if no text matches it.
	Optional bool
}

// ParseQuery splits a query into at most MaxTerms distinct terms. It drops the operators AND, OR, NOT and NEAR.
func ParseQuery(text string) []Term {
	if len(text) > maxQuery {
		text = text[:maxQuery]
		if end := strings.LastIndexFunc(text, isBlank); end > 0 { // the last word may be incomplete
			text = text[:end]
		}
	}
	text = strings.ToValidUTF8(text, " ")
	var terms []Term
	seen := map[string]bool{}
	for _, token := range strings.FieldsFunc(text, isBlank) {
		if isOperator(strings.Map(dropInvisible, token)) {
			continue
		}
		t, ok := parseTerm(token)
		key := strings.ToLower(strings.Join(t.Forms, " "))
		if !ok || seen[key] {
			continue
		}
		seen[key] = true
		terms = append(terms, t)
	}
	if len(terms) <= MaxTerms {
		return terms
	}
	slices.SortStableFunc(terms, func(a, b Term) int { return cmp.Compare(len(b.Forms[0]), len(a.Forms[0])) })
	return terms[:MaxTerms]
}

// parseTerm returns false if the token has only dropped and invisible characters.
func parseTerm(token string) (Term, bool) {
	typed := strings.Trim(strings.ReplaceAll(token, `"`, " "), dropped+" ")
	joined := strings.Map(func(c rune) rune {
		if c == ' ' || strings.ContainsRune(dropped, c) {
			return -1
		}
		return dropInvisible(c)
	}, typed)
	if joined == "" {
		return Term{}, false
	}
	t := Term{
		Forms:    []string{truncateForm(typed)},
		Optional: !strings.ContainsFunc(joined, isIndexedLetter),
	}
	if joined = truncateForm(joined); joined != t.Forms[0] {
		t.Forms = append(t.Forms, joined)
	}
	return t, true
}

// dropped holds the characters that ai-memory 0.6.0 removes from queries.
const dropped = `"*^{}():|+-`

func isBlank(c rune) bool { return unicode.IsSpace(c) || unicode.IsControl(c) }

func isOperator(word string) bool {
	switch strings.ToUpper(word) {
	case "AND", "OR", "NOT", "NEAR":
		return true
	default:
		return false
	}
}

// dropInvisible removes joiners, directional marks and variation selectors. It is for strings.Map.
func dropInvisible(c rune) rune {
	if unicode.In(c, unicode.Cf, unicode.Variation_Selector) || c == '\u034F' {
		return -1
	}
	return c
}

// isIndexedLetter reports whether a character is a letter or digit that the index has in words.
func isIndexedLetter(c rune) bool {
	return unicode.In(c, unicode.L, unicode.N, unicode.Co) && !unicode.Is(separators, c)
}

// truncateForm bounds the words and bytes of a form. It cuts between words if possible, because the shorter phrase
// then still matches every text that contains the whole form.
func truncateForm(form string) string {
	words, end, inWord := 0, 0, false
	for i, c := range form {
		switch {
		case !isAlwaysSeparator(c):
			inWord = true
		case inWord:
			words++
			end, inWord = i, false
		}
		if words == maxFormWords || i >= maxForm && end > 0 {
			return form[:end]
		}
	}
	return clip.Head(form, maxForm)
}

// isAlwaysSeparator reports whether the index ends a word at a character, whatever its Unicode version. It knows
// ASCII and the common punctuation of other scripts.
func isAlwaysSeparator(c rune) bool {
	switch {
	case c < 0x80:
		return !isASCIIWord(byte(c))
	case c >= 0x2010 && c <= 0x205E, c >= 0x3001 && c <= 0x303D, c >= 0xFF01 && c <= 0xFF65:
		return unicode.Is(unicode.P, c)
	default:
		return false
	}
}

func isASCIIWord(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c >= 'A' && c <= 'Z'
}

// Match returns an FTS5 expression for texts that contain the term.
func (t Term) Match() string {
	if len(t.Forms) == 1 {
		return quote(t.Forms[0])
	}
	return "(" + quote(t.Forms[0]) + " OR " + quote(t.Forms[1]) + ")"
}

// quote needs no escapes, because forms have no quotation marks.
func quote(form string) string { return `"` + Segment(form) + `"` }

// MatchAny returns an FTS5 expression for texts that contain at least one term. It is empty without terms.
func MatchAny(terms []Term) string { return joinMatches(terms, " OR ") }

// MatchAll returns an FTS5 expression for texts that contain all terms. It is empty without terms.
func MatchAll(terms []Term) string { return joinMatches(terms, " AND ") }

func joinMatches(terms []Term, operator string) string {
	matches := make([]string, len(terms))
	for i, t := range terms {
		matches[i] = t.Match()
	}
	return strings.Join(matches, operator)
}
