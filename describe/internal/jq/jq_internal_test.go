package jq

import (
	"context"
	"errors"
	"testing"

	"github.com/itchyny/gojq"
)

// The count depends on how gojq uses its context, which it does not promise.
func TestStepsEndARun(t *testing.T) {
	t.Parallel()
	program, err := gojq.Parse("[range(1000)]")
	if err != nil {
		t.Fatal(err)
	}
	for maxSteps, want := range map[int]error{1000: context.Canceled, 20_000: nil} {
		ctx, cancel := context.WithCancel(t.Context())
		result, _ := program.RunWithContext(&countedRun{Context: ctx, cancel: cancel, maxSteps: maxSteps}, nil).Next()
		cancel()
		if err, _ := result.(error); !errors.Is(err, want) {
			t.Errorf("%d steps: error %v, want %v", maxSteps, err, want)
		}
	}
}
