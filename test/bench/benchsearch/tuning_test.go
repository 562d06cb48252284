package main

import (
	"slices"
	"testing"
)

func TestEqualTuningsHaveOneSpelling(t *testing.T) {
	for text, want := range map[string]string{`{"b": 2, "a": "1s"}`: `{"a":"1s","b":2}`, "{ }": ""} {
		if got, err := parseTuning(text); err != nil || got != want {
			t.Errorf("%s: got %q, %v", text, got, err)
		}
	}
	if got, err := parseTuning("[1]"); err == nil {
		t.Errorf("a list became %q", got)
	}
}

func TestOnlyTheLastBuildIsTuned(t *testing.T) {
	const tuning = `{"a":1}`
	t.Setenv(tuningVariable, tuning)
	got := withTunings([]build{{name: "old"}, {name: "new"}}, []string{"", tuning})
	if want := []build{{name: "old"}, {name: "new"}, {name: "new " + tuning, tuning: tuning}}; !slices.Equal(got, want) {
		t.Fatalf("got %+v", got)
	}
	for _, b := range got {
		isTuned := slices.Contains(b.environment(), tuningVariable+"="+tuning)
		if isTuned != (b.tuning != "") {
			t.Errorf("%s gets the variable: %t", b.name, isTuned)
		}
	}
}
