package natsengine

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/nats-io/nats-server/v2/conf"
	"golang.org/x/crypto/bcrypt"

	"chaosctl/internal/input/textfile"
	"chaosctl/runner/fleet"
)

const credentialKey = `(?i:password|pass|token)`

// credentialVariables returns the names of the variables that a configuration uses as passwords or tokens.
func credentialVariables(text string) (names []string) {
	for _, m := range regexp.MustCompile(`\b`+credentialKey+`["']?[ \t:=]+\$(\w+)`).FindAllStringSubmatch(text, -1) {
		names = append(names, m[1])
	}
	return names
}

// quoteCredentials quotes the values of environment variables until restore is called. nats-server parses a value as configuration,
// in which 1234 is a number and a comma ends a string.
func quoteCredentials(names []string) (restore func()) {
	originals := map[string]string{}
	for _, name := range append(names, fleet.PasswordVariable, fleet.TokenVariable) {
		isForClients := name == fleet.PasswordVariable || name == fleet.TokenVariable // they take it literally
		if value := os.Getenv(name); textfile.Secret(value) != "" && (isForClients || !isConfigString(value)) {
			originals[name] = value
		}
	}
	for name, value := range originals {
		_ = os.Setenv(name, quoteCredential(textfile.Secret(value))) // it fails only for what no environment has
	}
	return func() {
		for name, value := range originals {
			_ = os.Setenv(name, value)
		}
	}
}

// isConfigString reports whether a value is written for nats-server: in quotes, or as a reference to another variable.
func isConfigString(value string) bool {
	if !regexp.MustCompile(`^(?:".*"|'.*'|\$\w+)\s*$`).MatchString(value) {
		return false
	}
	_, err := conf.Parse("value=" + value)
	return err == nil
}

func quoteCredential(value string) string {
	raw := []byte(string([]rune(value))) // clients send JSON, which replaces invalid UTF-8 in this way
	if _, err := bcrypt.Cost(raw); err != nil && regexp.MustCompile(`^\$2[abxy]\$\d\d\$`).Match(raw) {
		// nats-server would mistake the password for a hash, so it gets a real one.
		if hash, err := bcrypt.GenerateFromPassword(raw, bcrypt.MinCost); err == nil {
			raw = hash
		}
	}
	var escaped strings.Builder
	for _, b := range raw {
		fmt.Fprintf(&escaped, `\x%02x`, b)
	}
	return `"` + escaped.String() + `"`
}

// checkCredentials refuses a password that is no string, at which nats-server reports a panic.
func checkCredentials(key string, value any) error {
	switch value := value.(type) {
	case string:
	case map[string]any:
		for key, inner := range value {
			if err := checkCredentials(key, inner); err != nil {
				return err
			}
		}
	case []any:
		for _, inner := range value {
			if err := checkCredentials(key, inner); err != nil {
				return err
			}
		}
	default:
		if regexp.MustCompile(`^` + credentialKey + `$`).MatchString(key) {
			return fmt.Errorf("%s must be a string: put it in quotes", key)
		}
	}
	return nil
}
