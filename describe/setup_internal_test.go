package describe

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
)

func TestFailedSetupKeepsItsFirstError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		consequence := errors.New("the table exists")
		next := errors.New("unknown type")
		err := retrySetup(t.Context(), setupPatience, func() error {
			current := next
			next = consequence
			return current
		})
		if !errors.Is(err, consequence) || !strings.Contains(err.Error(), "at the first attempt: unknown type") {
			t.Errorf("got %v, want both errors", err)
		}
	})
}
