package secret

import (
	"iter"
	"regexp"
	"strings"
)

// mention is the name of a credential in a line.
type mention struct {
	before, name, after string
	end                 int  // of the name within the line
	quote               byte // of the string that has the name, or 0
	strength            strength
	syntax              Syntax
}

// maxBefore and MaxSize bound the text around a name, so that a minified file takes linear time.
const maxBefore = 200

func mentions(line string, syntax Syntax) iter.Seq[mention] {
	return func(yield func(mention) bool) {
		var quote byte
		scanned := 0
		for start, end := range words(line) {
			m := mention{name: line[start:end], end: end, strength: strengthOf(line[start:end]), syntax: syntax}
			if m.strength == noCredential {
				continue
			}
			quote = openQuote(quote, line[scanned:start])
			scanned = start
			m.quote = quote
			m.before = line[max(0, start-maxBefore):start]
			m.after = line[end:min(len(line), end+MaxSize)]
			if !yield(m) {
				return
			}
		}
	}
}

// words yields the start and the end of each word of a line. Every line of a log passes here, and a regular expression is much slower.
func words(line string) iter.Seq2[int, int] {
	return func(yield func(int, int) bool) {
		start := 0
		for end := range len(line) + 1 {
			if end < len(line) && (isWordByte(line[end]) || line[end] == '-') {
				continue
			}
			if end > start && !yield(start, end) {
				return
			}
			start = end + 1
		}
	}
}

func isWordByte(c byte) bool {
	return c == '_' || '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}

// openQuote returns the quote of the string that is open after a text, given the one before it.
func openQuote(quote byte, text string) byte {
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\'' || c == '`'):
			quote = c
		}
	}
	return quote
}

// These match what stands between a name and its value.
var (
	// assigns matches the rest of password: str = x, "password": x, env["PASSWORD"] || x, ${PASSWORD:-x} and <password>x.
	assigns = regexp.MustCompile(`^(?:(?::? +&?(?i:str(?:ing)?|bytes) *=|\\?["']?[\])]? *(?:=>|:=|:-|[=!]==?|[:=]|\|\||\?\?)|["'][\])] or |` +
		`" value=|"\)\.unwrap_or\()\s*|"?>)`)
	// passes matches the rest of getenv("PASSWORD", x) and ["--password", x].
	passes = regexp.MustCompile(`^["'],\s*(?:default *= *)?`)
	spaces = regexp.MustCompile(`^(?:\s+(?:is +)?|\()`)

	takesDefault = regexp.MustCompile(`(?i)(get|env|fetch|set|put|define|config)\w*\(\s*["']$`)
	beginsLine   = regexp.MustCompile(`^\x{feff}?[\s#;-]*(?:export |ENV |ARG )?[\w.]*$`)
)

// These match a value.
var (
	quotedValue = regexp.MustCompile(`^[brE]?(?:"""(.+?)"""|"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.|'')*)'|\\"(.*?)\\"|` + "`([^`]*)`)")
	wordInText  = regexp.MustCompile(`^((?i:bearer |basic |token )?(?:\$?\{|[^\s"'\\&,;<>{}\[\]()` + "`" + `])+)`)
	wordOfLine  = regexp.MustCompile(`^(\S*[^\s;,])`)
	restOfLine  = regexp.MustCompile(`^(.+?)[;,]?(?:\s+#.*|\s*)$`)
	// nextParameters matches the rest of a form.
	nextParameters = regexp.MustCompile(`&[\w.-]+=.*`)

	// reference matches variables, templates and placeholders.
	reference = regexp.MustCompile(`\$[{(]|\{\{|#\{|<%|\{[\w.]*\}|^(\$\w+|%[sqvdr]|%\(\w+\)s|[:@]\w+|<.*>|\{.*)$`)
	// structure matches the other things that YAML can have after a key, and a program of jq.
	structure = regexp.MustCompile(`^([\[.#]|[|>][-+]?$|[&*][a-z_-]+( |$)|!\w+ |\$headers)`)
	// noValue matches what follows the name of a credential without being one.
	noValue = regexp.MustCompile(`^(` + strings.Join([]string{
		`(?i:true|false|on|off|yes|no|none|null|nil|undefined|required|redacted)|[01]`,
		`[^\pL\d]*`, // a mask
		`v?\d+\.\d+\.[\w.+-]+|[\^~>=]+ ?\d+(\..*)?|(workspace|file|link|npm|github):.*`, // the version of a dependency
		pathOrURL,
		`[A-Z]+(_[A-Z]+)+`, // an environment variable
		`(?i:(str|string|text|(var)?char\(\d+\))( not null)?|(excluded|new|old)\.[a-z_]+)`, // a type or a column
		`.*(\[[a-zA-Z0]-[a-zA-Z9]|\\[dwsS][*+{]).*`,                                        // a regular expression
		`same-origin|(access|refresh|id|csrf|auth)_token|(?i:x(-[a-z]+)+)`,                 // a word of HTTP
	}, "|") + `)$`)
)

// literal returns the value after a name, and whether it is a credential. The less the syntax says, the more the value must look like
// one. So `password = "orders"` and `requirepass orders` have one, as has "login with password x7Kq92ab", but "password check failed"
// and `password = orders` in code have none.
func (m mention) literal() (Literal, bool) {
	gap, isAssignment := m.gap()
	rest := m.after[len(gap):]
	quote := openQuote(m.quote, gap)
	endsString := m.syntax != Prose && rest != "" && rest[0] == quote            // as in "password=" + password
	isAlternative := strings.HasSuffix(strings.TrimRight(m.before, `"'`), " ? ") // as in hidden ? "password" : "text"
	if gap == "" || endsString || isAlternative {
		return Literal{}, false
	}
	needed := m.strength
	match := quotedValue.FindStringSubmatchIndex(rest)
	isQuoted := match != nil
	if !isQuoted {
		match = m.unquoted(gap, quote).FindStringSubmatchIndex(rest)
	}
	isComment := strings.Contains(m.before, "#") || strings.Contains(m.before, "//")
	switch {
	case match == nil:
		return Literal{}, false
	case isQuoted && (isAssignment || strings.TrimSpace(gap) == "" || strings.HasPrefix(m.name, "set")):
	case !isQuoted && m.syntax == Code && quote == 0 && !isComment:
		return Literal{}, false
	case !isAssignment, m.syntax == Code && gap != "=" && !m.isFlag():
		needed = nearSecret
	case m.syntax == Config && needed >= mayBeSecret && m.isParameter():
		needed = alwaysSecret
	}
	l := firstGroup(rest, match)
	scheme := authScheme.FindString(l.Value)
	l = Literal{l.Value[len(scheme):], m.end + len(gap) + l.start + len(scheme), needed}
	if !isQuoted {
		l.Value = nextParameters.ReplaceAllString(l.Value, "")
	}
	isStructure := structure.MatchString(l.Value) && (!isQuoted || strings.HasPrefix(l.Value, "."))
	if noValue.MatchString(l.Value) || m.syntax != Prose && (isStructure || isReference(l.Value, isQuoted)) {
		return Literal{}, false
	}
	return l, needed.acceptsInText(l.Value)
}

// isReference is true of "$DB_PASSWORD" and $password, but not of "$ecret7X".
func isReference(value string, isQuoted bool) bool {
	hasBothCases := strings.ToLower(value) != value && strings.ToUpper(value) != value
	if isQuoted && hasBothCases && !strings.ContainsAny(value, "{(<") {
		return false
	}
	return reference.MatchString(value)
}

func (m mention) isParameter() bool {
	return strings.HasSuffix(m.before, "?") || strings.HasSuffix(m.before, "&")
}

func (m mention) isFlag() bool { return strings.HasPrefix(m.name, "-") }

// gap returns the text up to the value, and whether it assigns that value to the name.
func (m mention) gap() (text string, isAssignment bool) {
	if text = assigns.FindString(m.after); text != "" {
		return text, true
	}
	if text = passes.FindString(m.after); text != "" {
		return text, m.isFlag() && !strings.HasPrefix(m.after[len(text):], `"-`) || takesDefault.MatchString(m.before)
	}
	text = spaces.FindString(m.after)
	value, _, _ := strings.Cut(m.after[len(text):], " #")
	isDirective := m.syntax == Config && beginsLine.MatchString(m.before) && !strings.Contains(m.before, "#") && len(strings.Fields(value)) == 1
	takesValue := m.isFlag() && !strings.HasPrefix(m.name, "--no-") || m.name == "requirepass" || m.name == "Bearer"
	return text, text != "(" && (isDirective || takesValue && !strings.HasPrefix(value, "-"))
}

// unquoted returns the pattern of a value without quotes. A setting that has a line of its own may hold any character.
func (m mention) unquoted(gap string, quote byte) *regexp.Regexp {
	switch {
	case m.syntax != Config || quote != 0 || !beginsLine.MatchString(m.before):
		return wordInText
	case gap == "=" || strings.TrimSpace(gap) == "": // a command may follow
		return wordOfLine
	}
	return restOfLine
}

var (
	harmlessRest = regexp.MustCompile(`^["']?((?i:true|false|on|off|yes|no|none|null)|\$\{\w+\}|\$[A-Z_]+|\{\{[^}]*\}\}|[\^~]?\d+\.\d+\.\d+)["']?[\s,;})]*$`)
	redactedRest = regexp.MustCompile(`^(?i:[brE]?[\\"'` + "`" + `]*(?:bearer |basic |token )?)` + regexp.QuoteMeta(Marker) + `(?:$|[\s"'\\<})]|[,;&](?:$|\s|\w+=))`)
	openRest     = regexp.MustCompile(`^["']?\s*([:=,]\s*([|>][-+]?|[(\[\\]|""")?|>|\\)?\s*$`)
)

// mayHideValue reports whether a name in a redacted line may still have its value near it.
func (m mention) mayHideValue() bool {
	gap, _ := m.gap()
	rest := m.after[len(gap):]
	isPartOfReference := strings.HasSuffix(m.before, "$") || strings.HasPrefix(m.after, "}") || strings.HasSuffix(m.before, "</")
	if isPartOfReference || harmlessRest.MatchString(rest) || redactedRest.MatchString(rest) {
		return false
	}
	return m.syntax != Code || strings.ContainsAny(m.before+m.after, "\"'`#/0123456789")
}

// announcesValue reports whether the value may be in the next line, as after "password: |" or "name: DB_PASSWORD".
func (m mention) announcesValue() bool {
	isAtEnd := m.after == "" && (m.syntax != Config || strings.HasSuffix(m.before, "$"))
	return !isAtEnd && openRest.MatchString(m.after)
}
