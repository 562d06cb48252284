package secret

import (
	"regexp"
	"strings"
	"unicode"
)

// strength says how much a name, or a place in a text, tells about its value.
type strength int

const (
	noCredential  strength = iota
	nearSecret             // token_ttl, stripe_key: the value is usually a setting
	mayBeSecret            // session, auth: the value may be a setting
	usuallySecret          // token: the value may be an ordinary word of a message
	alwaysSecret           // password
)

// nameHints are parts of all names of credentials. Text without any needs no closer look.
const nameHints = "pass|pw|secret|token|key|auth|cred|cookie|session|sig|jwt|bearer|salt|pepper"

var (
	passwordName = regexp.MustCompile(`(?i)(pass(w(or)?d|phrase|code)?|pwd?|secret|masterauth|(api|secret)[-_]?key)[-_]?\d?$`)
	tokenName    = regexp.MustCompile(`(?i)(token|jwt|bearer|credentials?|authorization|key_base|` +
		`(app|access|auth|private|admin|master|session|signing|encryption)[-_]?key)$`)
	sessionName = regexp.MustCompile(`(?i)(auth(entication)?|cookie|session([-_]?id)?|sig(nature)?)$`)
	relatedName = regexp.MustCompile(`(?i:passw|secret|token|credential|(api|access|private)_?key|(\b|_)(pwd?|pass|auth|jwt)(\b|_)|` +
		`(\w[-_]keys?|salt|pepper)$)|[a-z]Key$`)
	actionName   = regexp.MustCompile(`(?i)^(reset|forgot|change|generate|rotate|check|hash|validate|invalid|wrong|enter|show)[-_]?(pass|secret|token)`)
	harmlessName = regexp.MustCompile(`^(OLD)?PWD$|^chaosctl-secret-|(?i:(bypass|compass|(page|next|continuation|fencing|idempotency)[-_]?token|` +
		`(proxy|cgi|uwsgi|grpc|memcached|overall)_pass|(idempotency|primary|foreign|partition|routing|shard|sort|cache|row|public)[-_]?key|` +
		`[-_](file|path|dir|header|env|encryption|method|plugin))$)`)
	idName = regexp.MustCompile(`(?:(?:\b|_)(?i:(?:uu)?id)|[a-z]I[dD])$`)
)

// strengthOf judges the name of a var, a header, a field or a flag, in any kind of text.
func strengthOf(name string) strength {
	switch lower := strings.ToLower(name); {
	case lower == "key", lower == "keys", !hasAny(lower, nameHints), harmlessName.MatchString(name):
		return noCredential
	case actionName.MatchString(name):
		return nearSecret
	case lower == "pass", tokenName.MatchString(name): // pass is also a verdict
		return usuallySecret
	case passwordName.MatchString(name):
		return alwaysSecret
	case sessionName.MatchString(name):
		return mayBeSecret
	case relatedName.MatchString(name):
		return nearSecret
	}
	return noCredential
}

func isCredentialName(name string) bool { return strengthOf(name) >= mayBeSecret }

// hasAny reports whether a text contains one of the words of a list such as "a|b".
func hasAny(text, words string) bool {
	for word := range strings.SplitSeq(words, "|") {
		if strings.Contains(text, word) {
			return true
		}
	}
	return false
}

// acceptsInText reports whether the word after a name in free text is a credential.
func (s strength) acceptsInText(value string) bool {
	return s == alwaysSecret || s == usuallySecret && isDistinctive(value) || LooksGenerated(value)
}

// acceptsAsSetting reports whether the value of a var or a header is a credential. It demands less than acceptsInText, because there is
// no doubt that the value belongs to the name.
func (s strength) acceptsAsSetting(value string) bool {
	switch {
	case s == noCredential, switchValue.MatchString(value):
		return false
	case s == alwaysSecret:
		return true
	case location.MatchString(value):
		return false
	}
	return s == usuallySecret || s == mayBeSecret && isDistinctive(value) || looksRandom(value)
}

// pathOrURL matches the place of a credential, which is none itself.
const pathOrURL = `[.~]*/[a-z\d._/-]*|[\w./-]+\.(json|ya?ml|toml|txt|pem|key|html|js|py|sh)|\w+://.*`

var (
	location     = regexp.MustCompile(`^(` + pathOrURL + `|[a-z\d_]+(/[a-z\d_]+)+)$`)
	switchValue  = regexp.MustCompile(`(?i)^(|true|false|on|off|yes|no|none|0|1)$`)
	ordinaryText = regexp.MustCompile(`^([A-Z]?[a-z]{1,11}|\d{1,7}|\.?/[a-z\d._/-]*)$`)
	// wordsAndNumbers matches scram-sha-256, for=500ms and 2027-01-02T03:04:05Z.
	wordsAndNumbers = regexp.MustCompile(`^(?:(?:[A-Z]?[a-z]{1,15}\d{0,3}|[A-Z]{1,15}\d{0,3}|\d+[a-zA-Z]{0,3}|\d+T\d+)(?:[-_.:/,= ]|$))+$`)
)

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

// LooksGenerated tells a key from the other words of free text. Such a value stands for nothing else, whereas the password shop_dev may
// also be the name of a database.
func LooksGenerated(value string) bool {
	const shortest = 8
	return len(value) >= shortest && !wordsAndNumbers.MatchString(value) && !noValue.MatchString(value) && !reference.MatchString(value) &&
		(strings.ContainsFunc(value, unicode.IsDigit) || len(value) >= 2*shortest)
}

func hasMixedCharacters(text string) bool {
	hasBothCases := strings.ToLower(text) != text && strings.ToUpper(text) != text
	return hasBothCases || strings.ContainsFunc(text, unicode.IsLetter) && strings.ContainsFunc(text, unicode.IsDigit)
}
