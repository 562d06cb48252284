package expand

import (
	"regexp"
	"slices"
	"strings"
)

var (
	shellName  = regexp.MustCompile(`(^|/)(ba|da|a|k|z)?sh$`)
	scriptFlag = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)
	plainWord  = regexp.MustCompile(`^[\w@%+=:,./-]*$`)
)

// isScript reports whether the word after some others is the script of a shell, as in sh -ec SCRIPT.
func isScript(before []string) bool {
	return slices.ContainsFunc(before, shellName.MatchString) && scriptFlag.MatchString(before[len(before)-1])
}

// revealInScript is reveal for the script of a shell. It quotes the values that come from responses, so that they stay text.
func revealInScript(script string, v Variables) string {
	var result, written strings.Builder // the second one lacks the values
	for i, part := range strings.Split(script, "\x00") {
		if i%2 == 0 {
			result.WriteString(part)
			written.WriteString(part)
			continue
		}
		value := reveal("\x00" + part + "\x00")
		if v.IsFromResponse(value) && !plainWord.MatchString(value) {
			quote := openQuote(written.String())
			value = quote + "'" + strings.ReplaceAll(value, "'", `'\''`) + "'" + quote
		}
		result.WriteString(value)
	}
	return result.String()
}

// IsFromResponse reports whether the service has chosen a value.
func (v Variables) IsFromResponse(value string) bool {
	for name := range v.Saved {
		if v.Values[name] == value {
			return true
		}
	}
	return value == v.Next
}

// openQuote returns the quotation mark that is open at the end of a script, or "". Quoting starts anew within $( ).
func openQuote(script string) string {
	open := []string{""} // for the script, and each parenthesis within it
	for i := 0; i < len(script); i++ {
		last := len(open) - 1
		switch c := script[i : i+1]; {
		case c == open[last]:
			open[last] = ""
		case open[last] == "'":
		case c == `\`:
			i++
		case c == "(" && (open[last] == "" || script[i-1] == '$'):
			open = append(open, "")
		case open[last] != "":
		case c == ")" && last > 0:
			open = open[:last]
		case c == "'" || c == `"`:
			open[last] = c
		}
	}
	return open[len(open)-1]
}
