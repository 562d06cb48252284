package protocol

import (
	"strings"
	"unicode"
)

const (
	maxName       = 100
	maxWord       = 16
	maxConsonants = 5 // in a row, as in "healthcheck"

	wordSeparators    = "_-."
	segmentSeparators = "/:"
)

// Matches reports whether the pattern matches the whole name. In a pattern, * matches any text. A pattern may omit the operation of a
// POST, so "POST /graphql" matches "POST /graphql PlaceOrder".
func Matches(pattern, name string) bool {
	hasOperation := strings.HasPrefix(name, "POST /") && strings.Count(name, " ") > 1
	return matchesWhole(pattern, name) || hasOperation && matchesWhole(pattern, name[:strings.LastIndexByte(name, ' ')])
}

func matchesWhole(pattern, name string) bool {
	part, pattern, hasStar := strings.Cut(pattern, "*")
	if !hasStar {
		return part == name
	}
	name, isFound := strings.CutPrefix(name, part)
	for isFound {
		part, pattern, hasStar = strings.Cut(pattern, "*")
		if !hasStar {
			return strings.HasSuffix(name, part)
		}
		_, name, isFound = strings.Cut(name, part)
	}
	return false
}

func shorten(name string) string {
	if len(name) <= maxName {
		return name
	}
	return strings.TrimRight(name[:maxName-1], "*") + "*"
}

func isUpper(b byte) bool  { return 'A' <= b && b <= 'Z' }
func isLower(b byte) bool  { return 'a' <= b && b <= 'z' }
func isDigit(b byte) bool  { return '0' <= b && b <= '9' }
func isLetter(b byte) bool { return isUpper(b) || isLower(b) }

func consistsOf(text, characters string) bool { return strings.TrimLeft(text, characters) == "" }

// isAlphanumeric reports whether the text has only ASCII letters, digits and the other characters.
func isAlphanumeric(text, others string) bool {
	for _, b := range []byte(text) {
		if !isLetter(b) && !isDigit(b) && strings.IndexByte(others, b) < 0 {
			return false
		}
	}
	return true
}

// cutAny splits the text at the first of the separators.
func cutAny(text, separators string) (before, separator, after string) {
	i := strings.IndexAny(text, separators)
	if i < 0 {
		return text, "", ""
	}
	return text[:i], text[i : i+1], text[i+1:]
}

// isWord reports whether a programmer may have written the text, such as "jobs", "getUser" or "v2".
func isWord(text string) bool {
	switch text {
	case "", "add", "added", "db", "dead", "feed", "oauth2", "s3", "v1", "v2", "v3", "v4", "v1alpha1", "v1beta1":
		return true
	case "chaos": // it begins the keys of the workloads
		return false
	}
	if consistsOf(text, "abcdefABCDEF") { // a hexadecimal number can lack digits
		return false
	}
	text = strings.TrimSuffix(text, "ID")
	length, consonants := 0, 0
	for i, b := range []byte(text) {
		if isUpper(b) && i+1 < len(text) && isLower(text[i+1]) {
			length, consonants = 0, 0
		} else if !isLower(b) {
			return false
		}
		length++
		consonants++
		if strings.IndexByte("aeiouyAEIOUY", b) >= 0 {
			consonants = 0
		}
		endsPart := i+1 == len(text) || isUpper(text[i+1])
		lacksVowel := endsPart && consonants == length && length < len(text)
		if length > maxWord || consonants > maxConsonants || lacksVowel {
			return false
		}
	}
	return true
}

// isWordInAnyCase also accepts "ORDERS". Codes and symbols look like that too, so it suits only the beginning of a key.
func isWordInAnyCase(text string) bool {
	return isWord(text) || text == strings.ToUpper(text) && isWord(strings.ToLower(text))
}

// cutWords splits "job-result-17-x" into "job-result-" and "17-x".
func cutWords(text string, accepts func(string) bool) (words, rest string) {
	for rest = text; rest != ""; {
		word, _, after := cutAny(rest, wordSeparators)
		if !accepts(word) {
			break
		}
		rest = after
	}
	return text[:len(text)-len(rest)], rest
}

// announcesValue reports whether a credential or a person usually follows the segment. Those can look like words.
func announcesValue(segment string) bool {
	lastWord := segment[strings.LastIndexAny(segment, wordSeparators)+1:]
	if last := strings.LastIndexFunc(lastWord, unicode.IsUpper); last > 0 && isLower(lastWord[last-1]) { // as in refreshToken
		lastWord = lastWord[last:]
	}
	switch strings.TrimSuffix(strings.ToLower(lastWord), "s") {
	case "token", "secret", "password", "key", "apikey", "session", "ses", "credential", "reset", "invite", "bearer", "otp", "code", "pin",
		"user", "username", "account", "customer", "tenant", "email", "login", "name", "member", "http":
		return true
	}
	return false
}

// maskPath masks each segment of a URL's path that does not consist of words.
func maskPath(path string) string {
	return maskSegments(path, func(_, _ string) string { return "*" })
}

// KeyPattern returns a key of Redis without its values, as the names of requests have it: "account:17" becomes "account:*".
func KeyPattern(key string) string { return shorten(maskKey(key)) }

// maskKey masks a key or a channel. Unlike in a path, words before a number stay, since they often are all that tells keys apart.
func maskKey(key string) string {
	first, separator, value := cutAny(key, wordSeparators)
	if announcesValue(first) && isWordInAnyCase(first) && value != "" && !strings.Contains(value, ":") {
		return first + separator + "*"
	}
	masked := maskSegments(key, func(words, rest string) string {
		if consistsOf(rest, "0123456789abcdef"+wordSeparators) {
			return words + "*"
		}
		return "*"
	})
	if masked == "" {
		return "*"
	}
	return masked
}

func maskSegments(text string, mask func(words, rest string) string) string {
	var name strings.Builder
	isValue := false
	for text != "" && name.Len() <= maxName {
		segment, separator, after := cutAny(text, segmentSeparators)
		segment = strings.Trim(segment, "{}") // a hash tag of Redis Cluster
		if !isAlphanumeric(segment, wordSeparators+"@%+~,") {
			return name.String() + "*" // in free text, the separators belong to the value
		}
		isPath := strings.HasPrefix(name.String(), "/")
		accepts := isWord
		if name.Len() == 0 {
			accepts = isWordInAnyCase
		}
		switch words, rest := cutWords(segment, accepts); {
		case isPath && isValue && isRoute(segment), isPath && isVersion(name.String(), segment):
			name.WriteString(segment)
		case isValue && segment != "":
			name.WriteString("*")
		case rest != "":
			name.WriteString(mask(words, rest))
		default:
			name.WriteString(segment)
		}
		name.WriteString(separator)
		isValue = announcesValue(segment) || isValue && segment == ""
		text = after
	}
	return name.String()
}

// maskIdentifier masks the generated end of a name from a schema: "events_2024_01" becomes "events_*", but "oauth2_grants" stays.
func maskIdentifier(identifier string) string {
	if identifier == "" || !isAlphanumeric(identifier, wordSeparators) {
		return "*"
	}
	words, rest := cutWords(identifier, func(word string) bool {
		digit := strings.IndexAny(word, "0123456789")
		hasOneDigit := digit == strings.LastIndexAny(word, "0123456789")
		return digit < 0 || hasOneDigit && !consistsOf(word, "0123456789abcdef") || isWord(word)
	})
	if rest != "" {
		return words + "*"
	}
	return words
}
