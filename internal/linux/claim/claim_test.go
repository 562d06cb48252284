package claim_test

import (
	"crypto/rand"
	"errors"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/internal/linux/claim"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestOneHolderAtATime(t *testing.T) {
	var first, second claim.Set
	defer second.Release()
	name := rand.Text()
	if err := errors.Join(second.Take(t.Context(), name, ""), first.Take(t.Context(), name, "first\x1b"), first.Take(t.Context(), name, "again")); err != nil {
		t.Fatal(err)
	}
	for _, holder := range []string{"", "second"} {
		if err := second.Take(t.Context(), name, holder); err == nil || !strings.Contains(err.Error(), `"first\x1b"`) {
			t.Errorf("the holder %q gets %v", holder, err)
		}
	}
	first.Release()
	if err := second.Take(t.Context(), name, "second"); err != nil {
		t.Error(err)
	}
}
