//go:build integration

package contract

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// placeholderValues has the id that each placeholder stands for. The first match of a placeholder sets it.
type placeholderValues map[string]string

// placeholder matches the variable parts of a recorded text: <name>, or <name:8> for the first 8 characters.
var placeholder = regexp.MustCompile(`<(ts(?:\+\d+h)?|stamp|score|int|sha\d*|sha256|host|pid|hex|free|[a-z]+\d*|[a-z]\d*)(:8)?>`)

// freePatterns are the placeholders that may have another value at each occurrence.
var freePatterns = map[string]string{
	"stamp": `\d{4}-\d{2}-\d{2}T\d{6}Z(?:[._-]\d+)?`, "score": `-?\d+(?:\.\d+)?`, "int": `\d+`, "sha256": `[0-9a-f]{64}`,
	"host": `[A-Za-z0-9._-]+`, "pid": `\d+`, "hex": `[0-9a-f]{8}`, "free": `(?s:.*)`, "time": `\S+`,
}

// diffText compares a text with a template and returns the difference, or "".
func diffText(template, got string, values placeholderValues) string {
	var pattern strings.Builder
	var groups []string // placeholder of each group of the pattern
	pattern.WriteString("^")
	end := 0
	for _, m := range placeholder.FindAllStringSubmatchIndex(template, -1) {
		pattern.WriteString(regexp.QuoteMeta(template[end:m[0]]))
		name, short := template[m[2]:m[3]], m[4] >= 0
		end = m[1]
		if name == "free" { // the rest of the text may be anything
			pattern.WriteString(freePatterns[name])
			end = len(template)
			break
		}
		freePattern, isFree := freePatterns[name]
		value, known := values[name]
		switch {
		case isFree:
			pattern.WriteString(freePattern)
		case name == "id": // part of a usage line
			pattern.WriteString("<id>")
		case strings.HasPrefix(name, "ts"):
			pattern.WriteString(`(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?\+00:00)`)
			groups = append(groups, name)
		case known && short:
			pattern.WriteString(regexp.QuoteMeta(value[:8]))
		case known:
			pattern.WriteString(regexp.QuoteMeta(value))
		case short:
			return fmt.Sprintf("<%s:8> occurs before <%s>", name, name)
		default:
			pattern.WriteString(`([0-9a-f-]{36})`)
			groups = append(groups, name)
		}
	}
	pattern.WriteString(regexp.QuoteMeta(template[end:]) + "$")
	match := regexp.MustCompile(pattern.String()).FindStringSubmatch(got)
	if match == nil {
		return fmt.Sprintf("%q, want %q", got, template)
	}
	for i, name := range groups {
		if !strings.HasPrefix(name, "ts") {
			values[name] = match[i+1]
		} else if difference := diffTimestamp(name, match[i+1]); difference != "" {
			return difference
		}
	}
	return ""
}

// diffTimestamp compares a timestamp with the placeholder "ts" (now) or "ts+5h" (in 5 hours).
func diffTimestamp(name, text string) string {
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return err.Error()
	}
	if name == "ts" {
		if time.Since(at).Abs() > 2*time.Minute {
			return text + " is not the current time"
		}
		return ""
	}
	var hours float64
	if _, err := fmt.Sscanf(name, "ts+%fh", &hours); err != nil {
		return err.Error()
	}
	if got := time.Until(at).Hours(); math.Round(got) != hours && math.Floor(got) != hours {
		return fmt.Sprintf("%s is not in %v hours", text, hours)
	}
	return ""
}

// unorderedLists are the keys of lists that may have any order.
var unorderedLists = []string{"by_tier", "by_namespace", "namespaces", "links", "groups", "subscriptions", "potential_contradictions", "enum", "required"}

// diffValue compares a JSON value with a template and returns the differences.
func diffValue(path string, want, got any, values placeholderValues) []string {
	switch want := want.(type) {
	case map[string]any:
		return diffObject(path, want, got, values)
	case []any:
		list, ok := got.([]any)
		if !ok || len(list) != len(want) {
			return []string{fmt.Sprintf("%s: %.300v, want a list of %d", path, got, len(want))}
		}
		if slices.Contains(unorderedLists, path[strings.LastIndex(path, ".")+1:]) {
			return diffUnordered(path, want, list, values)
		}
		var differences []string
		for i := range want {
			differences = append(differences, diffValue(fmt.Sprintf("%s[%d]", path, i), want[i], list[i], values)...)
		}
		return differences
	case string:
		if n, ok := got.(float64); ok && (want == "<int>" || want == "<score>") {
			if want == "<int>" && n != math.Trunc(n) {
				return []string{fmt.Sprintf("%s: %v, want an integer", path, n)}
			}
			return nil
		}
		text, ok := got.(string)
		if !ok {
			return []string{fmt.Sprintf("%s: %.300v, want %q", path, got, want)}
		}
		if difference := diffText(want, text, values); difference != "" {
			return []string{path + ": " + difference}
		}
		return nil
	}
	if want != got {
		return []string{fmt.Sprintf("%s: %.300v, want %v", path, got, want)}
	}
	return nil
}

func diffObject(path string, want map[string]any, got any, values placeholderValues) []string {
	object, ok := got.(map[string]any)
	if !ok {
		return []string{fmt.Sprintf("%s: %.300v, want an object", path, got)}
	}
	var differences []string
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if value, ok := object[key]; ok {
			differences = append(differences, diffValue(path+"."+key, want[key], value, values)...)
		} else {
			differences = append(differences, fmt.Sprintf("%s.%s is missing, want %v", path, key, want[key]))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		if _, ok := want[key]; !ok {
			differences = append(differences, fmt.Sprintf("%s.%s: %.300v, want no such key", path, key, object[key]))
		}
	}
	return differences
}

// diffUnordered compares lists of equal length in any order.
func diffUnordered(path string, want, got []any, values placeholderValues) []string {
	remaining := slices.Clone(got)
	for _, wantElement := range want {
		i := slices.IndexFunc(remaining, func(element any) bool {
			candidate := maps.Clone(values) // a mismatch must not set placeholders
			if len(diffValue(path, wantElement, element, candidate)) > 0 {
				return false
			}
			maps.Copy(values, candidate)
			return true
		})
		if i < 0 {
			return []string{fmt.Sprintf("%s: %v, want %v in it", path, remaining, wantElement)}
		}
		remaining = slices.Delete(remaining, i, i+1)
	}
	return nil
}

func TestDiffValue(t *testing.T) {
	t.Parallel()
	now := time.Now().UTC().Format("2006-01-02T15:04:05.000000+00:00")
	const id, otherID = "01a211e5-b033-7dad-bd5f-db2e60a6f826", "11a211e5-b033-7dad-bd5f-db2e60a6f826"
	type object = map[string]any
	for name, test := range map[string]struct {
		want, got any
		equal     bool
	}{
		"equal objects":               {object{"a": 1.0, "b": []any{"x"}}, object{"a": 1.0, "b": []any{"x"}}, true},
		"another value":               {object{"a": 1.0}, object{"a": 2.0}, false},
		"a missing key":               {object{"a": 1.0, "b": nil}, object{"a": 1.0}, false},
		"an additional key":           {object{"a": 1.0}, object{"a": 1.0, "b": nil}, false},
		"another type":                {object{"a": 1.0}, object{"a": "1"}, false},
		"an ordered list":             {object{"a": []any{"x", "y"}}, object{"a": []any{"y", "x"}}, false},
		"an unordered list":           {object{"links": []any{"x", "y"}}, object{"links": []any{"y", "x"}}, true},
		"another unordered list":      {object{"links": []any{"x", "y"}}, object{"links": []any{"y", "y"}}, false},
		"current time":                {"<ts>", now, true},
		"current time with Z":         {"<ts>", strings.Replace(now, "+00:00", "Z", 1), false},
		"past time":                   {"<ts>", "2020-01-01T00:00:00+00:00", false},
		"current time, not in 1 hour": {"<ts+1h>", now, false},
		"equal ids":                   {[]any{"<id1>", "<id1>"}, []any{id, id}, true},
		"different ids":               {[]any{"<id1>", "<id1>"}, []any{id, otherID}, false},
		"id prefix":                   {[]any{"<id1>", "[<id1:8>]"}, []any{id, "[" + id[:8] + "]"}, true},
		"prefix of another id":        {[]any{"<id1>", "[<id1:8>]"}, []any{id, "[" + otherID[:8] + "]"}, false},
		"integer":                     {"<int>", 5.0, true},
		"fraction":                    {"<int>", 5.5, false},
		"free end":                    {"parse error: <free>", "parse error: anything\nat all", true},
		"another start":               {"parse error: <free>", "a parse error: x", false},
		"literal dot":                 {"a.b", "axb", false},
	} {
		differences := diffValue("", test.want, test.got, placeholderValues{})
		if (len(differences) == 0) != test.equal {
			t.Errorf("%s: differences %q, want none = %v", name, differences, test.equal)
		}
	}
}
