package crashcommand

import (
	"os/exec"
	"strings"
)

// stopAtFailedLine makes a script of several lines end with the first one that fails.
//
// "set -e" alone is not enough: it goes on after "test -s a && test -s b" if the first test fails, and after "! grep -q x a". So each line
// that follows a complete command begins with a test of the last status. "set +e" turns both off.
func stopAtFailedLine(script string) string {
	if !strings.Contains(strings.TrimSpace(script), "\n") {
		return script
	}
	var result strings.Builder
	result.WriteString(`set -e; chaos_line() { set -- $?; case $1$- in 0*) ;; *e*) exit $1;; esac; return $1; }; `)
	command := ""
	for line := range strings.Lines(script) {
		if isComplete(command) {
			result.WriteString("chaos_line; ")
			command = ""
		}
		command += line
		result.WriteString(line)
	}
	return result.String()
}

// isComplete asks the shell, which runs nothing with -n. An open quote, loop or here-document would take the closing brace.
func isComplete(command string) bool {
	return command != "" && exec.Command("/bin/sh", "-n", "-c", "{\n"+command+"}").Run() == nil
}
