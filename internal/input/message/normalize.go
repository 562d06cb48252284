// Package message finds what a service said about its failure, in a log or a response, and removes what differs between runs.
package message

import (
	"path"
	"regexp"
	"strings"
	"unicode"
)

// Limits in bytes.
const (
	maxInput      = 4 << 10
	maxNormalized = 200
)

// wildcard stands for anything that varies. There is only one, because a random id may look like a number.
const wildcard = "*"

var (
	colour = pattern(`\x1b\[[0-9;]*[A-Za-z]`)
	quoted = pattern(`(?:\bb|\B)(?:'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")`)
	// tornJSON matches the errors of Python and Go whose words depend on the byte at which a file ends.
	tornJSON = pattern(`(?:Expecting|Unterminated|Extra data|Invalid (?:control|\\)).{0,50}?: line \d+ column \d+ \(char \d+\)|` +
		`unexpected end of JSON input|invalid character '.{1,6}' (?:looking for|after|in) [a-z -]+(?::value pair)?`)
	// varying matches URLs, addresses, source lines, records, dates, amounts, and ids that may lack a digit.
	varying = pattern(`\b[a-z][a-z0-9+]*://[^\s"']*[^\s"':,.)]|\[[0-9a-f]*:[0-9a-f:]+\]|[\w./@-]+(?::\d+)+\b|\{["'](?:.*\}|.*)|` +
		`\b(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun),? )?(?:\d+[ /])?(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[ /]+\d+|` +
		`\b\d[\d.]* (?:[nµm]?s|[kKMG]?i?B|bytes?|seconds?|minutes?)\b|\b[a-f]{8,}\b|\b[A-F]{8,}\b|\btmp\w{6,}`)
	namedID  = pattern(`(?i)((?:\b|_)(?:id|key|host|node|session|token)=)[^\s,;)]+`)
	filePath = pattern(`(?:<|\B|[\w.-]+/[\w.-]+)(?:/[\pL\w.@+*~%=-]+)+/?`)
	word     = pattern(`[-+]?[\pL\w*]+(?:[-+.][\pL\w*]+)*`)
	// term matches the words whose digits are part of a name.
	term      = pattern(`^(?i:v[1-3]|utf-?(?:8|16)|crc(?:32c?|64)|sha-?(?:1|256)|md5|base64|u?int(?:8|16|32|64)|sqlite3|ipv[46])$|^[\w.]+(?:Error|Exception)$`)
	extension = pattern(`\.[a-z]{2,8}$`)
	repeated  = pattern(`\*(?:[ ,:/'"]*\*)+`)
)

// Normalize returns a message as one short line without numbers, times, addresses, ids, keys and folders. It returns "" if no word remains.
func Normalize(text string) string {
	text = tornJSON().ReplaceAllString(OneLine(text), "invalid JSON")
	text = quoted().ReplaceAllStringFunc(text, withoutData)
	text = varying().ReplaceAllString(text, wildcard)
	text = namedID().ReplaceAllString(text, "${1}"+wildcard)
	text = filePath().ReplaceAllStringFunc(text, withoutFolder)
	text = word().ReplaceAllStringFunc(text, withoutDigits)
	text = repeated().ReplaceAllString(text, wildcard)
	if !strings.ContainsFunc(text, unicode.IsLetter) {
		return ""
	}
	return Shorten(strings.TrimRight(text, " .:"))
}

// EqualIfRedacted reports whether two normalized messages may differ only because one has the marker of a redacted word.
func EqualIfRedacted(a, b, marker string) bool {
	// Normalize takes a quoted marker for data, and so drops its quotes.
	asWildcards := strings.NewReplacer(marker, wildcard, `"*"`, wildcard, `'*'`, wildcard)
	simplify := func(text string) string { return repeated().ReplaceAllString(asWildcards.Replace(text), wildcard) }
	covers := func(redacted, other string) bool {
		if !strings.Contains(redacted, marker) {
			return false
		}
		anyWord := strings.ReplaceAll(regexp.QuoteMeta(redacted), regexp.QuoteMeta(marker), `\S+`)
		matches, _ := regexp.MatchString("^"+anyWord+"$", other) // invalid UTF-8 matches nothing
		return matches
	}
	return a == b || simplify(a) == simplify(b) || covers(a, b) || covers(b, a)
}

// withoutData replaces a quotation of stored bytes, such as a torn record, and keeps one of a name.
func withoutData(quotation string) string {
	if quotation[0] == 'b' || len(quotation) <= len(`"x"`) || strings.ContainsAny(quotation, `{[\`) {
		return wildcard
	}
	return quotation
}

// WithoutCheckout replaces the paths that end in a folder of some name. Normalize would keep that name like that of a file.
func WithoutCheckout(text, name string) string {
	if name == "" {
		return text
	}
	return filePath().ReplaceAllStringFunc(text, func(file string) string {
		if rest, isFolder := strings.CutSuffix(strings.TrimRight(file, "/."), "/"+name); isFolder && strings.HasPrefix(rest+"/", "/") {
			return wildcard
		}
		return file
	})
}

// withoutFolder keeps the name of a file, which may be all that tells two bugs apart.
func withoutFolder(file string) string {
	if isEndTag := file[0] == '<' && strings.Count(file, "/") == 1; isEndTag {
		return file
	}
	return path.Base(file)
}

func withoutDigits(w string) string {
	if !strings.ContainsAny(w, "0123456789"+wildcard) || term().MatchString(w) {
		return w
	}
	return wildcard + extension().FindString(w)
}

// OneLine returns the start of a text without colours and control characters.
func OneLine(text string) string {
	text = strings.ToValidUTF8(text[:min(len(text), maxInput)], " ")
	isGap := func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }
	return strings.Join(strings.FieldsFunc(colour().ReplaceAllString(text, ""), isGap), " ")
}

// Shorten leaves out the middle of a long line, because a chain of errors ends with its cause. It cuts between words, so that
// a page can still find a credential.
func Shorten(line string) string {
	if len(line) <= maxNormalized {
		return line
	}
	head := line[:maxNormalized/2]
	if end := strings.LastIndexByte(head, ' '); end > 0 {
		head = head[:end]
	}
	_, tail, _ := strings.Cut(line[len(line)-maxNormalized/2:], " ")
	return strings.TrimSpace(strings.ToValidUTF8(head, "") + " ... " + tail)
}
