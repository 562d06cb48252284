package secret_test

import (
	"testing"

	"chaosctl/internal/input/secret"
)

func TestStartOfALearnedSecretIsRedacted(t *testing.T) {
	r := secret.NewRedactor().Learning()
	r.Learn("TKa062c1f7a9d3e5b8c4f1")
	if got := r.Text("Bearer TKa062c1f7a..."); got != "Bearer [redacted]..." {
		t.Errorf("got %q", got)
	}
}
