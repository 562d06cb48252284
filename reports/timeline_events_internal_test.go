package reports

import "testing"

func TestLastPartKeepsJSONWhole(t *testing.T) {
	for _, cause := range []string{"connection refused", `{"message": "unreadable", "reason": null}`, `[{"error": "unreadable"}]`} {
		if got := lastPart("read node 0: key k3: " + cause); got != cause {
			t.Errorf("got %q, want %q", got, cause)
		}
	}
}
