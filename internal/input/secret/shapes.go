package secret

import (
	"regexp"
	"strings"
	"unicode"
)

const credentialWord = `(?:auth(?:orization|entication)?|token|secret|pass(?:w(?:or)?d|phrase)?|pwd?|credentials?|cookie|` +
	`session(?:[-_]?id)?|sig(?:nature)?|jwt|bearer|(?:api|app|access|auth|secret|private|admin|master|session|signing)[-_]?key)`

var (
	credentialName = regexp.MustCompile(`(?i)` + credentialWord + `$`)
	harmlessName   = regexp.MustCompile(`(?i)(bypass|compass|(page|next|continuation|fencing|idempotency)[-_]?token)$`)
	// relatedName matches SECRET_KEY_BASE, but also token_ttl.
	relatedName = regexp.MustCompile(`(?i)passw|secret|token|credential|(api|access|private)_?key|(\b|_)(pwd?|pass|auth|jwt)(\b|_)`)
	idName      = regexp.MustCompile(`(?:(?:\b|_)(?i:(?:uu)?id)|[a-z]I[dD])$`)

	// embeddedCredential matches values such as "--requirepass x" and "app:x@tcp(db)".
	embeddedCredential = regexp.MustCompile(`(?i)(pass\w*|pwd|secret|token|key|auth\w*|bearer)["']?[ =:]+\S|:\S+@`)
	switchValue        = regexp.MustCompile(`(?i)^(|true|false|on|off|yes|no|none|0|1)$`)
	quantity           = regexp.MustCompile(`^(\d{1,5}|[\d.]+(ms|s|m|h))$`)
	ordinaryText       = regexp.MustCompile(`^([A-Z]?[a-z]{1,11}|\d{1,7}|\.?/[a-z\d._/-]*)$`)

	// assignment matches name=value, "name": "value" and --name value.
	assignment = regexp.MustCompile(`(?i)(?:([\w.-]*` + credentialWord + `)\\?["']?\s*[:=]\s*|(--[\w-]*` + credentialWord + `) +)` +
		`\\?["']?(?:bearer |basic )?((?:` + action + `|[^\s"'\\&,;{}<>\[\]])+)`)
	// selfEvident matches the credentials that need no name: a bearer token, and a JSON Web Token.
	selfEvident = regexp.MustCompile(`\b[Bb]earer ([\w.~+/-]{8,}=*)|\b(eyJ[\w-]{8,}\.[\w-]+\.[\w-]*)`)
)

func isCredentialName(name string) bool {
	return credentialName.MatchString(name) && !harmlessName.MatchString(name)
}

// isPlainSetting is true of auth=off and token_ttl=3600, but not of password=1234.
func isPlainSetting(name, value string) bool {
	return switchValue.MatchString(value) || quantity.MatchString(value) && !isCredentialName(name)
}

// isDistinctive reports whether a value is unlikely to occur by chance. The password "postgres" is also a word in many messages.
func isDistinctive(value string) bool {
	return len(value) >= MinSearched && !ordinaryText.MatchString(value)
}

// looksRandom distinguishes a token from a setting such as "2", "quorum", "read-committed" or "/api/v1/orders".
func looksRandom(text string) bool {
	const short, long = 8, 16
	if len(text) < short || !isDistinctive(text) {
		return false
	}
	return len(text) >= long || hasMixedCharacters(text)
}

func hasMixedCharacters(text string) bool {
	hasBothCases := strings.ToLower(text) != text && strings.ToUpper(text) != text
	return hasBothCases || strings.ContainsFunc(text, unicode.IsLetter) && strings.ContainsFunc(text, unicode.IsDigit)
}

// namedCredentials returns the values that a text calls credentials.
func namedCredentials(text string) (values []string) {
	for _, m := range assignment.FindAllStringSubmatch(text, -1) {
		if isCredentialName(m[1] + m[2]) {
			values = append(values, m[3])
		}
	}
	for _, m := range selfEvident.FindAllStringSubmatch(text, -1) {
		if value := m[1] + m[2]; looksRandom(value) {
			values = append(values, value)
		}
	}
	return values
}
