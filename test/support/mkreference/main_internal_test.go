package main

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReferenceIsCurrent(t *testing.T) {
	t.Parallel()
	for name, want := range pages() {
		stored, err := os.ReadFile("../../../docs/reference/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(stored), want); diff != "" {
			t.Errorf("docs/reference/%s is stale: run make generate (-stored +generated):\n%s", name, diff)
		}
	}
}
