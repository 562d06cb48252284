package main

import (
	"os"
	"testing"
)

func TestReferenceIsCurrent(t *testing.T) {
	t.Parallel()
	stored, err := os.ReadFile("../../../../docs/reference/requests.md")
	if err != nil {
		t.Fatal(err)
	}
	if string(stored) != page() {
		t.Error("docs/reference/requests.md is stale: run make generate")
	}
}
