package main

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
)

// tuningVariable gives chaosctl a JSON object that overrides numbers of its search.
const tuningVariable = "CHAOSCTL_SEARCH_TUNING"

// parseTuning sorts the keys and drops the spaces, so that equal tunings share their kept results. An empty object becomes "".
func parseTuning(text string) (string, error) {
	var numbers map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &numbers); err != nil {
		return "", errors.New("must be a JSON object")
	}
	if len(numbers) == 0 {
		return "", nil
	}
	sorted, err := json.Marshal(numbers)
	return string(sorted), err
}

// withTunings replaces the last build by one variant for each tuning. The others are its peers, which may be too old to be tuned.
func withTunings(builds []build, tunings []string) []build {
	if len(tunings) == 0 {
		return builds
	}
	last := len(builds) - 1
	all := slices.Clone(builds[:last])
	for _, tuning := range tunings {
		variant := builds[last]
		variant.tuning = tuning
		variant.name = strings.TrimSpace(variant.name + " " + tuning)
		all = append(all, variant)
	}
	return all
}

// environment drops an inherited tuning, which the key of a kept result would lack.
func (b build) environment() []string {
	env := slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, tuningVariable+"=") })
	if b.tuning == "" {
		return env
	}
	return append(env, tuningVariable+"="+b.tuning)
}
