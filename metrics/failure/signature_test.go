package failure_test

import (
	"fmt"
	"testing"

	"chaosctl/internal/input/message"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/failure"
)

func TestRedactionKeepsStoredSignatures(t *testing.T) {
	const stored = failure.Signature("crash: bad token * (in main.check)")
	for found, want := range map[failure.Signature]bool{
		"crash: bad token [redacted] (in main.check)": true,
		"crash: bad token [redacted], *":              true,
		"crash: bad cookie [redacted]":                false,
	} {
		if stored.Matches(found) != want || found.Matches(stored) != want {
			t.Errorf("%q: want %v", found, want)
		}
	}
}

func TestRedactionKeepsSignaturesWithWordsAndQuotes(t *testing.T) {
	for format, value := range map[string]string{"bad token %s": "open-sesame", "bad token %q": "9f3a7c21"} {
		stored := failure.Signature(message.Normalize(fmt.Sprintf(format, value)))
		found := failure.Signature(message.Normalize(fmt.Sprintf(format, secret.Marker)))
		if !stored.Matches(found) {
			t.Errorf("%q does not match %q", stored, found)
		}
	}
}
