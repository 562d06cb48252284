package secret

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// WithoutWords replaces words, but no parts of longer ones.
func WithoutWords(text string, words []string) string {
	for _, word := range slices.Sorted(slices.Values(words)) {
		if pattern, err := regexp.Compile(`(^|[^\w.])` + regexp.QuoteMeta(word) + `($|[^\w.])`); err == nil && word != "" {
			text = pattern.ReplaceAllString(text, "${1}"+Marker+"${2}")
		}
	}
	return text
}

// element matches <password>value</password>.
var element = regexp.MustCompile(`<([\w.:-]+)[^<>]*>\s*([^<>\s]+)\s*</`)

// InScript returns the credentials that the text of a program spells out. Most values after a name such as token are code, so one
// counts only if it is quoted or has a digit.
func InScript(text string) (values []string) {
	candidates := namedCredentials(text)
	for _, m := range urlUser.FindAllStringSubmatch(text, -1) {
		if _, password, hasPassword := strings.Cut(m[1], ":"); hasPassword {
			candidates = append(candidates, password)
		}
	}
	for _, value := range candidates {
		isQuoted := strings.Contains(text, `"`+value+`"`) || strings.Contains(text, `'`+value+`'`)
		isLiteral := (isQuoted || strings.ContainsFunc(value, unicode.IsDigit)) && !strings.ContainsAny(value, "${(")
		if isLiteral && isDistinctive(value) {
			values = append(values, value)
		}
	}
	for _, m := range element.FindAllStringSubmatch(text, -1) {
		if isCredentialName(m[1]) && isDistinctive(m[2]) {
			values = append(values, m[2])
		}
	}
	return values
}
