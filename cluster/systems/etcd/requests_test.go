//go:build integration

package etcd

import "testing"

func TestOnlyAnInvalidRequestHadNoEffect(t *testing.T) {
	for status, want := range map[int]bool{400: true, 408: false, 429: false, 500: false, 503: false} {
		if got := hadNoEffect(status); got != want {
			t.Errorf("status %d had no effect: %v, want %v", status, got, want)
		}
	}
}
