package crashcommand

import (
	"cmp"
	"os/exec"
	"regexp"
	"strings"
)

// stopAtFailedLine makes a script of several lines end with the first one that fails.
//
// "set -e" alone is not enough: it goes on after "test -s a && test -s b" if the first test fails, and after "! grep -q x a". So each line
// that follows a complete command begins with a command that returns the last status. "set -e" then ends the script, except within a
// condition, and "set +e" turns that off.
func stopAtFailedLine(script string) string {
	if !strings.Contains(strings.TrimSpace(script), "\n") {
		return script
	}
	var result strings.Builder
	result.WriteString("set -e; chaos_line() { return $?; }; ")
	end := 0
	for line := range strings.Lines(script) {
		if followsCommand(script[:end], script[end:]) {
			result.WriteString("chaos_line; ")
		}
		result.WriteString(line)
		end += len(line)
	}
	return result.String()
}

// leavesCommandOpen matches the end of a line after which a block or the rest of a command begins.
var leavesCommandOpen = regexp.MustCompile(`((^|[\s;])(then|else|do|if|elif|while|until|!|\{)|&&|\||\(|\\|^[^(]*\))\s*$`)

// followsCommand reports whether a command has ended between two parts of a script. It asks the shell, which runs nothing with -n. A stray
// parenthesis is a mistake there, unless a quote or a here-document takes it as text.
func followsCommand(before, after string) bool {
	isValid := func(inserted string) bool {
		return exec.Command("/bin/sh", "-n", "-c", before+inserted+after).Run() == nil
	}
	last := ""
	for line := range strings.Lines(before) {
		code, _, _ := strings.Cut(" "+line, " #")
		last = cmp.Or(strings.TrimSpace(code), last)
	}
	return last != "" && !leavesCommandOpen.MatchString(last) && isValid("chaos_line; ") && !isValid(")( ")
}
