package sqlstate_test

import (
	"testing"

	"chaosctl/cluster/sqlstate"
)

func TestCountsAttempts(t *testing.T) {
	t.Parallel()
	for column, want := range map[string]bool{
		"attempts": true, "retryCount": true, "num_tries": true, "attempts_made": true, "entries": false, "countries": false, "retry_fee": false,
	} {
		if got := sqlstate.CountsAttempts(column); got != want {
			t.Errorf("%s: got %v, want %v", column, got, want)
		}
	}
}
