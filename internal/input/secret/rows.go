package secret

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// quotation is a place at which an error of a database or of its driver quotes the values of a row.
//
// Databases do not escape such values, so a value may contain its own closing mark. The last mark of the line therefore ends it. That
// may mask some words too many, but never too few.
type quotation struct {
	hints string         // a text without any of them has no match
	begin *regexp.Regexp // ends where the values begin; its group, if it has one, is the opening quote
	ends  []string       // each may follow the values, after the closing quote; none for the end of the line
}

// quoteMark is a quote, also as JSON, a string of Python or a page of HTML has it.
const quoteMark = `(\\*["']|&#?\w+;|\\u002[27])`

var quotations = []quotation{
	// PostgreSQL
	{"ailing row contains", regexp.MustCompile(`ailing row contains \(`), []string{")."}},
	{")=(", regexp.MustCompile(`\b[Kk]ey \(.*?\)=\(`), []string{") already exists", ") is not present", ") is still referenced", ") is duplicated", ")."}},
	{"invalid input ", regexp.MustCompile(`invalid input (?:syntax|value|for query argument)\b[^:\n]{0,80}: ` + quoteMark), []string{""}},
	{"out of range|literal: ", regexp.MustCompile(`(?:value out of range|malformed \w+ literal): ` + quoteMark), []string{""}},
	{"is out of range for type", regexp.MustCompile(`(?:value|ERROR:) +` + quoteMark), []string{" is out of range for type"}},
	{"COPY ", regexp.MustCompile(`\bCOPY [^\s,]+, line \d+(?:, column [^:\n]+)?: ` + quoteMark), []string{""}},
	{"JSON data, line", regexp.MustCompile(`JSON data, line \d+: `), nil},
	{"Token ", regexp.MustCompile(`(?i:detail)\W+Token ` + quoteMark), []string{" is invalid"}},
	{"arameter", regexp.MustCompile(`(?:[Pp]arameters: \$1|portal.* parameter \$\d+) = `), nil},
	// MySQL and MariaDB
	{"Duplicate entry ", regexp.MustCompile(`Duplicate entry ` + quoteMark), []string{" for key"}},
	{"ncorrect |character string", regexp.MustCompile(`(?:[Ii]ncorrect \w+ value|Invalid \w+ character string): ` + quoteMark), []string{""}},
	{"would lead to a duplicate", regexp.MustCompile(`, record ` + quoteMark), []string{" would lead"}},
	{"no partition for value", regexp.MustCompile(`has no partition for value `), nil},
	// The statement that has failed, as the server, libpq, JDBC, SQLAlchemy, Sequelize, mysql2, TypeORM and Laravel add it.
	{"STATEMENT: |LINE |Batch entry |SQL: |sql: |query: ", regexp.MustCompile(
		`(?:STATEMENT: |\bLINE \d+: |Batch entry \d+ |(?:\[SQL: |\b(?:sql|query): ["'` + "`" + `])(?i:insert|update|delete|select|replace) )[^'\n]*?(\\*')`), []string{""}},
	{"SQL: insert|SQL: update", regexp.MustCompile(`[( ]SQL: (?:insert .*? values \(|update .*? set )`), []string{")"}},
	{"parameters: ", regexp.MustCompile(`\[parameters: |(?m:^) +parameters: \[`), []string{"]"}},
}

// maxQuoted bounds the search for the end of values that have line breaks.
const maxQuoted = 4 << 10

// WithoutRows replaces the values of rows that errors of PostgreSQL, MySQL and MariaDB quote by Marker. The names of tables, columns and
// constraints stay. A value that is unlikely to occur by chance also goes from the rest of the text, because applications repeat it.
func WithoutRows(text string) string {
	var quoted []string
	for _, q := range quotations {
		if hasAny(text, q.hints) {
			text = q.mask(text, &quoted)
		}
	}
	return withoutRepeats(text, quoted)
}

// mask adds what it has replaced to a list.
func (q quotation) mask(text string, quoted *[]string) string {
	var out strings.Builder
	done := 0
	for _, match := range q.begin.FindAllStringSubmatchIndex(text, -1) {
		start, quote := match[1], ""
		if start < done {
			continue
		}
		if len(match) > 2 {
			quote = text[match[2]:match[3]]
		}
		end := start + q.length(text[start:], quote)
		if values := text[start:end]; !strings.HasPrefix(Marker, values) { // else it is empty or masked
			*quoted = append(*quoted, values)
			out.WriteString(text[done:start] + Marker)
			done = end
		}
	}
	return out.String() + text[done:]
}

// length returns that of the values with which a text begins. Without a closing mark, the message was truncated.
func (q quotation) length(text, quote string) int {
	line := firstLogLine(text)
	last, first := -1, len(text)
	for _, end := range q.ends {
		last = max(last, strings.LastIndex(line, quote+end))
		if i := strings.Index(text[:min(len(text), maxQuoted)], quote+end); i >= 0 {
			first = min(first, i)
		}
	}
	switch {
	case last >= 0:
		return last
	case first < len(text) && !strings.HasPrefix(text, Marker):
		return first
	}
	return len(line)
}

// firstLogLine includes the lines that PostgreSQL continues with a tab.
func firstLogLine(text string) string {
	for i := range len(text) {
		if text[i] == '\n' && !strings.HasPrefix(text[i+1:], "\t") {
			return strings.TrimSuffix(text[:i], "\r")
		}
	}
	return text
}

func withoutRepeats(text string, quoted []string) string {
	var values []string
	for _, row := range quoted {
		for value := range strings.SplitSeq(row, ", ") {
			if value = strings.Trim(value, `\'"()[] `); isRareValue(value) {
				values = append(values, value)
			}
		}
	}
	if len(values) == 0 {
		return text
	}
	slices.Sort(values)
	var pairs []string
	for _, value := range slices.Backward(slices.Compact(values)) { // a value comes before its prefixes
		pairs = append(pairs, value, Marker)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// isRareValue accepts an address or a full name, but neither a word such as "completed" nor a number or a time.
func isRareValue(value string) bool {
	const minLength = 8
	isMixed := strings.ContainsFunc(value, unicode.IsLetter) && strings.ContainsAny(value, "@ 0123456789")
	return len(value) >= minLength && isMixed && !strings.Contains(value, Marker)
}
