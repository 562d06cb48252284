package secret

import (
	"cmp"
	"iter"
	"regexp"
	"slices"
	"strings"
)

// Syntax says how a text spells out its values. After "password =", the word hunter is a password in a configuration, but a variable
// in code.
type Syntax int

// The kinds of texts.
const (
	Code      Syntax = iota // a value is a string, or a part of one
	Config                  // also shell scripts; a value needs no quotes
	Prose                   // logs and reports
	Generated               // lock files, whose names are those of packages
)

// Literal is a credential at its place in a text.
type Literal struct {
	Value    string
	start    int
	strength strength // of that place
}

// IsDistinctive reports whether a value is worth searching for, because it is unlikely to occur by chance.
func IsDistinctive(value string) bool { return isDistinctive(value) }

// shape is a kind of credential that needs no name. One group of each match has the value.
type shape struct {
	hints    string // a line without any of them, in lower case, has no match
	strength strength
	pattern  *regexp.Regexp
}

var shapes = []shape{
	{"@", alwaysSecret, regexp.MustCompile(`:\\?/\\?/[^\s/:"']*:([^\s/"]+)@|://[\w.-]*:([^\s\d"@][^\s"@]*)@\w`)}, // also with a slash
	{"@", nearSecret, regexp.MustCompile(`://([\w-]+)@`)},                                                        // a token, or a user
	{"@", alwaysSecret, regexp.MustCompile(`\w:([^\s:"']+)@(?:tcp|unix)\(|jdbc:oracle:\w+:\w+/([^\s"']+)@`)},
	{"%40", alwaysSecret, regexp.MustCompile(`(?i)%3A%2F%2F[\w.-]*%3A([^\s&"']+?)%40`)}, // a URL within a URL
	{"login|auth|credential", alwaysSecret, regexp.MustCompile(`(?i:login|auth\w*|credentials?) ?=? ?\([^(),]+, *["']([^"']+)["']\)`)},
	{"curl ", alwaysSecret, regexp.MustCompile(`\bcurl (?:.*? )??(?:-u ?|--user[ =])["']?[^\s:]*:([^\s"']+)`)},
	{"-cli ", alwaysSecret, regexp.MustCompile(`\b(?:redis|valkey)-cli(?: .*?)? -a ["']?([^\s"']+)`)},
	{" -p", alwaysSecret, regexp.MustCompile(`-(?:db|database|dialect|driver|engine|type)[ =](?:mysql|mariadb)\b|` + // this is no program
		`\b(?:mysql|mariadb)\w*(?: .*?)? -p["']?([^\s"']+)|\bsshpass -p ?["']?([^\s"']+)`)},
	{"user ", alwaysSecret, regexp.MustCompile(`^user \S+ .*?>(\S+)`)}, // an ACL of Redis
	{"identified ", alwaysSecret, regexp.MustCompile(`(?i:identified (?:with \w+ )?by) \\?["']([^"'\\]+)`)},
	{"eyj", alwaysSecret, regexp.MustCompile(`\b(eyJ[\w-]{8,}\.[\w-]+\.[\w-]*)`)},
	{"k_live_|k_test_|whsec_|sk-", alwaysSecret, regexp.MustCompile(`\b((?:[sr]k_(?:live|test)_|whsec_|sk-(?:proj|ant)-)[\w-]{8,})`)},
	{"gh|github_pat_|glpat-|xox", alwaysSecret, regexp.MustCompile(`\b((?:gh[opsur]_|github_pat_|glpat-|xox[abprs]-)[\w-]{8,})`)},
	{"akia|asia|aiza", alwaysSecret, regexp.MustCompile(`\b(A[KS]IA[A-Z\d]{16}|AIza[\w-]{30,})`)},
	{"hooks.slack.com", alwaysSecret, regexp.MustCompile(`hooks\.slack\.com/services/([\w/]+)`)},
}

// privateKey matches a block of PEM, also in a string of JSON or of a script.
var privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----(?:.*?-----END [A-Z ]*-----|[\w\s+/=\\]{32,})`)

// HasPrivateKey reports whether the content of a file has one.
func HasPrivateKey(content []byte) bool { return privateKey.Match(content) }

// Scan returns the credentials that a text spells out, in order. It finds them by their shapes, and by the names before them.
func Scan(text string, syntax Syntax) (found []Literal) {
	for _, m := range privateKey.FindAllStringIndex(text, -1) {
		found = append(found, Literal{text[m[0]:m[1]], m[0], alwaysSecret})
	}
	if syntax == Config {
		found = append(found, separateValues(text)...)
	}
	offset := 0
	for line := range strings.Lines(text) {
		for _, l := range scanLine(strings.TrimRight(line, "\r\n"), syntax) {
			l.start += offset
			if !strings.Contains(l.Value, Marker) && !strings.HasPrefix(text[l.start:], Marker) {
				found = append(found, l)
			}
		}
		offset += len(line)
	}
	slices.SortStableFunc(found, func(a, b Literal) int { return cmp.Compare(a.start, b.start) })
	return found
}

// separateValue matches a name whose value stands apart from it: in a block of YAML, or under a key "value" beside it.
var separateValue = regexp.MustCompile(`([\w-]+)(?::[ \t]*[|>][-+]?\s*\n\s+(.*\S)|["']?\s*[,\n]\s*["']?value["']?\s*[:=]\s*["']?([^\s"',}]+))`)

func separateValues(text string) (found []Literal) {
	for _, match := range separateValue.FindAllStringSubmatchIndex(text, -1) {
		l := firstGroup(text, match[2:]) // after the name
		l.strength = strengthOf(text[match[2]:match[3]])
		if l.strength > noCredential && l.strength.acceptsInText(l.Value) && !reference.MatchString(l.Value) && !noValue.MatchString(l.Value) {
			found = append(found, l)
		}
	}
	return slices.DeleteFunc(found, func(l Literal) bool { return strings.Contains(l.Value, Marker) })
}

func scanLine(line string, syntax Syntax) (found []Literal) {
	lower := strings.ToLower(line)
	for _, s := range shapes {
		if !hasAny(lower, s.hints) {
			continue
		}
		for _, match := range s.pattern.FindAllStringSubmatchIndex(line, -1) {
			l := firstGroup(line, match)
			l.strength = s.strength
			if s.strength.acceptsInText(l.Value) && (syntax == Prose || !reference.MatchString(l.Value)) {
				found = append(found, l)
			}
		}
	}
	if syntax == Generated || !hasAny(lower, nameHints) {
		return found
	}
	for m := range mentions(line, syntax) {
		if l, isCredential := m.literal(); isCredential {
			found = append(found, l)
		}
	}
	return found
}

func firstGroup(text string, match []int) Literal {
	for group := range slices.Chunk(match[2:], 2) {
		if group[0] >= 0 {
			return Literal{Value: text[group[0]:group[1]], start: group[0]}
		}
	}
	return Literal{}
}

// IsInParameter reports whether a text such as a schedule has a credential as NAME=VALUE.
func IsInParameter(text string) bool {
	return slices.ContainsFunc(Scan(text, Config), func(l Literal) bool {
		return l.strength >= usuallySecret && isDistinctive(l.Value) && strings.HasSuffix(strings.TrimSuffix(text[:l.start], `"`), "=")
	})
}

// WithoutLiterals replaces the results of Scan by Marker. So the password of postgres://postgres:postgres@db goes, and the rest stays.
func WithoutLiterals(text string, syntax Syntax) string {
	found := Scan(text, syntax)
	if len(found) == 0 {
		return text
	}
	var out strings.Builder
	done := 0
	for _, l := range found {
		if l.start >= done {
			out.WriteString(text[done:l.start] + Marker)
		}
		done = max(done, l.start+len(l.Value))
	}
	return out.String() + text[done:]
}

var (
	pgpassLine = regexp.MustCompile(`^[^:\s]+:[\d*]+:[^:]+:[^:]+:(.+)$`)
	netrcLogin = regexp.MustCompile(`(?:^|\s)password\s+([^\s=:]\S*)`)
	anySetting = regexp.MustCompile(`^(?:(?:export )?["']?([\w.-]+)["']?\s*[:=]\s*)?["']?([^\s"'=][^\s"']*)["']?,?(?:\s+#.*)?$`)
	publicName = regexp.MustCompile(`(?i)(host|name|user|region|bucket|version|image|dir|path|file)$`)
)

// InPrivateFile returns the credentials in a file such as .env. There, a value that looks generated is one under any name, but a setting
// such as PORT=8080 is none.
func InPrivateFile(text string) (values []string) {
	for _, l := range slices.Concat(Scan(text, Config), Scan(text, Prose)) { // most readers of such files expand no $NAME
		if !strings.HasPrefix(l.Value, "${") {
			values = append(values, l.Value)
		}
	}
	if words := strings.Fields(text); len(words) == 1 && !strings.ContainsAny(words[0], ":=") && len(words[0]) >= MinSearched {
		values = append(values, words[0])
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		for _, m := range [][]string{pgpassLine.FindStringSubmatch(line), netrcLogin.FindStringSubmatch(line)} {
			if m != nil {
				values = append(values, m[1])
			}
		}
		if m := anySetting.FindStringSubmatch(line); len(m) > 0 && !publicName.MatchString(m[1]) && LooksGenerated(m[2]) {
			values = append(values, m[2])
		}
	}
	return values
}

// longToken matches what could be a key under any name.
var longToken = regexp.MustCompile(`[A-Za-z\d+]{20,}`)

// Suspects yields the numbers of the lines of a redacted text that may still hold a credential, each with a reason that quotes no value.
func Suspects(text string, syntax Syntax) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		var announced block
		for i, line := range strings.Split(text, "\n") {
			reason, announcesValue := suspicion(strings.TrimRight(line, "\r"), syntax)
			mayHaveValue := !strings.Contains(line, Marker) && (syntax != Code || strings.ContainsAny(line, `"'`))
			isAnnounced := announced.next(line)
			if reason == "" && isAnnounced && mayHaveValue {
				reason = "a line above it names a credential"
			}
			if announcesValue && (!isAnnounced || indentOf(line) <= announced.indent) {
				announced = block{isOpen: true, isEmpty: true, indent: indentOf(line)}
			}
			if reason != "" && !yield(i+1, reason) {
				return
			}
		}
	}
}

// block is the lines that may hold the value of a name at the end of a line: the next one, and all that are nested below the name.
type block struct {
	isOpen, isEmpty bool
	indent          int // of the name
}

// next takes the following line, and reports whether it belongs to the block.
func (b *block) next(line string) bool {
	if strings.TrimSpace(line) == "" {
		return false
	}
	b.isOpen = b.isOpen && (b.isEmpty || indentOf(line) > b.indent)
	b.isEmpty = false
	return b.isOpen
}

// indentOf includes the dash of a list in YAML.
func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " \t-")) }

func suspicion(line string, syntax Syntax) (reason string, announcesValue bool) {
	if syntax == Generated {
		return "", false
	}
	for m := range mentions(line, syntax) {
		if m.mayHideValue() {
			reason = "it names a credential"
		}
		announcesValue = announcesValue || m.announcesValue()
	}
	isKey := func(word string) bool { return generated.MatchString(word) && strings.ContainsAny(word, "0123456789") }
	if reason == "" && slices.ContainsFunc(longToken.FindAllString(line, -1), isKey) && !strings.Contains(line, "sha256") {
		reason = "it has a word that looks like a key"
	}
	return reason, announcesValue
}
