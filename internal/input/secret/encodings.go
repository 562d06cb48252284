package secret

import (
	"encoding/base64"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"unicode/utf16"
	"unicode/utf8"
)

// encodedForms returns a secret as it is, and after one or two encodings, as in an error that quotes a JSON response.
func encodedForms(value string) []string {
	forms := []string{value}
	if u, err := url.Parse(value); err == nil { // drivers print the parts of a connection string
		if password, _ := u.User.Password(); password != "" {
			forms = append(forms, password)
		}
	}
	for range 2 {
		for _, form := range forms {
			forms = slices.Concat(forms, escaped(form), inBase64(form))
		}
		slices.Sort(forms)
		forms = slices.Compact(forms)
	}
	return forms
}

var (
	percentEscape = regexp.MustCompile(`%[0-9A-F]{2}`)
	shellSpecial  = regexp.MustCompile("[][ !\"$&'()*,;<>?\\\\^`{|}]")
)

func escaped(text string) []string {
	inner := func(quoted string) string { return quoted[1 : len(quoted)-1] }
	query, quoted := url.QueryEscape(text), inner(strconv.Quote(text))
	percent := strings.ReplaceAll(query, "+", "%20")
	return []string{
		query, percent, strings.ReplaceAll(percent, "%2F", "/"), percentEscape.ReplaceAllStringFunc(percent, strings.ToLower),
		url.PathEscape(text), url.User(text).String(),
		escapeJSON(text), quoted, escapeNonASCII(quoted), strings.ReplaceAll(quoted, "/", `\/`),
		strings.ReplaceAll(text, "'", `'\''`), strings.ReplaceAll(text, "'", `'"'"'`), shellSpecial.ReplaceAllString(text, `\$0`),
		strings.ReplaceAll(text, "'", "''"), strings.NewReplacer("'", `\'`, `\`, `\\`).Replace(text), // SQL and YAML; Python
		html.EscapeString(text), template.JSEscapeString(text),
		strings.Join(strings.Fields(text), " "), // errors quote output in one line
	}
}

func escapeNonASCII(text string) string {
	var out strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		if unit < utf8.RuneSelf {
			out.WriteByte(byte(unit))
		} else {
			fmt.Fprintf(&out, `\u%04x`, unit)
		}
	}
	return out.String()
}

// inBase64 also returns the characters that a text determines at each offset of a longer one, such as NAME:PASSWORD.
func inBase64(text string) (forms []string) {
	const shortest = 4 // fewer characters occur by chance
	for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.URLEncoding} {
		for offset := range 3 {
			encoded := encoding.EncodeToString(append(make([]byte, offset), text...))
			first, end := (offset*8+5)/6, (offset+len(text))*8/6
			for _, last := range []int{end, len(encoded)} {
				if last-first >= shortest {
					forms = append(forms, encoded[first:last])
				}
			}
		}
	}
	return forms
}
