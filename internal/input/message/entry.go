package message

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// entry is a line of a log, or a response, without its time and other fields.
type entry struct {
	level string // in lower case; may be empty
	text  string
}

var (
	// jsonField also reads nested objects, and one whose end is cut off.
	jsonField   = pattern(`"@?(\w+)"\s*:\s*"((?:[^"\\]|\\.)*)`)
	logfmtField = pattern(`(?:^| )(\w+)=(?:"((?:[^"\\]|\\.)*)|(\S*))`)
	// stamp matches times, process ids and source lines before a message.
	stamp = pattern(`^(?:(?:[\[(]?[IWEF]?\d[\d:.,/TZ+-]{3,}[A-Z]?[\])]?:?|\[[^\]]*\d[^\]]*\]:?|(?:[A-Z][a-z]{2} ){1,2}\d+|\d+:[A-Z]|` +
		`\d+ [A-Z][a-z]{2} \d{4}|(?:\d+ )?\S+\.\w+:\d+[:\]]?|UTC|[-|#]) )+`)
	levelWord = pattern(`^(?:\[?(TRACE|DEBUG|INFO|NOTICE|LOG|WARN|WARNING|ERROR|CRITICAL|FATAL)\b[\]:]?|` +
		`\[?(?i:(debug|info|note|warn|warning))[\]:]|([DINWEC]) \|) ?`)
)

func parseEntry(line string) entry {
	line = stamp().ReplaceAllString(OneLine(line), "")
	fields := fieldsOf(line)
	var parts []string
	for _, name := range []string{"msg", "message", "event", "title", "error", "err", "detail", "reason"} {
		if value := fields[name]; value != "" && !slices.Contains(parts, value) {
			parts = append(parts, value)
		}
	}
	if len(parts) > 0 {
		level := cmp.Or(fields["level"], fields["lvl"], fields["severity"], fields["levelname"])
		return entry{level: strings.ToLower(level), text: OneLine(strings.Join(parts, ": "))}
	}
	if m := levelWord().FindStringSubmatch(line); m != nil {
		return entry{level: strings.ToLower(m[1] + m[2] + m[3]), text: stamp().ReplaceAllString(line[len(m[0]):], "")}
	}
	if strings.HasPrefix(line, `{"`) { // Normalize would take it for stored data
		line = strings.NewReplacer("{", "", "}", "", "[", "", "]", "", `"`, "").Replace(line)
	}
	return entry{text: line}
}

// fieldsOf returns the strings of a line of JSON or logfmt.
func fieldsOf(line string) map[string]string {
	syntax := jsonField
	if !strings.HasPrefix(line, "{") {
		syntax = logfmtField
		if first := syntax().FindStringIndex(line); len(first) == 0 || first[0] > 0 {
			return nil
		}
	}
	fields := map[string]string{}
	for _, m := range syntax().FindAllStringSubmatch(line, -1) {
		name := strings.ToLower(m[1])
		value := strings.Join(m[2:], "")
		_ = json.Unmarshal([]byte(`"`+value+`"`), &value) // an unknown escape stays as it is
		fields[name] = cmp.Or(fields[name], value)
	}
	return fields
}
