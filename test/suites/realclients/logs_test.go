//go:build realclients

package realclients_test

import (
	"crypto/sha1"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The functions in this file derive names from the servers' logs. They share no code with the decoders, and only know the requests of
// the clients in testdata.

// isLogged reports whether the servers log such requests as statements. MONITOR omits the commands that an older Redis does not know.
func isLogged(name string) bool {
	unlogged := []string{"startup", "authentication", "encryption request", "CLIENT SETINFO", "CLIENT MAINT_NOTIFICATIONS"}
	return !strings.HasPrefix(name, "PREPARE ") && !slices.Contains(unlogged, name)
}

func captures(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

func maskNumbers(text string) string { return regexp.MustCompile(`\d+`).ReplaceAllString(text, "*") }

func namesInAccessLog(log string) []string { return captures(`"(\w+ /[^ ?]*)`, maskNumbers(log)) }

func namesInPostgresLog(log string) []string {
	return namesOfStatements(captures(`LOG:  (?:statement|execute [^:]+): (.*)`, log))
}

func namesInGeneralLog(log string) []string {
	return namesOfStatements(captures(`\d+ (?:Query|Execute)\t(.*)`, log))
}

func namesOfStatements(statements []string) (names []string) {
	write := regexp.MustCompile(`^((INSERT INTO|UPDATE|DELETE FROM) \w+|COPY \w+ FROM)`)
	other := regexp.MustCompile(`^((LISTEN|NOTIFY) \w+|SET (NAMES|AUTOCOMMIT)|\w+)`)
	lastWrite := ""
	for _, sql := range statements {
		sql = strings.NewReplacer(`"`, "", "  ", " ", "START TRANSACTION", "BEGIN", "autocommit", "AUTOCOMMIT").Replace(sql)
		name := other.FindString(sql)
		switch {
		case write.MatchString(sql):
			name = write.FindString(sql)
			lastWrite = name
		case name == "SELECT":
			name += strings.Join(captures(`( FROM \w+| FOR UPDATE)`, sql), "")
		case name == "COMMIT":
			name += " after " + lastWrite
		}
		names = append(names, name)
	}
	return names
}

func namesInMonitor(log string) (names []string) {
	var queued []string // from MULTI on
	for _, line := range captures(`\[\d+ 127[^]]*\] (.*)`, log) {
		words := captures(`"([^"]*)"`, line)
		name := strings.ToUpper(words[0])
		switch name {
		case "HELLO", "AUTH", "SELECT", "INFO", "PING", "MULTI", "QUIT", "FLUSHDB", "UNSUBSCRIBE":
		case "EXEC":
			name += " after " + queued[len(queued)-1]
			queued = nil
		case "CLIENT":
			name += " " + strings.ToUpper(words[1])
		case "EVAL":
			name = fmt.Sprintf("EVALSHA %.4x", sha1.Sum([]byte(words[1])))
		case "EVALSHA":
			name += " " + words[1][:8]
		default:
			name += " " + maskNumbers(words[1])
		}
		if queued == nil {
			names = append(names, name)
		}
		if queued != nil || name == "MULTI" {
			queued = append(queued, name)
		}
	}
	return names
}
