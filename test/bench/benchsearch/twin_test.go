package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// fakeChaosctl fails cycle 1, which the twin shares. When it resumes, it removes an interrupted record and fails cycle 2.
const fakeChaosctl = `#!/bin/bash
trap '' INT
first='{"cycle":1,"verdict":"fail"}'
case "$*" in
*--resume*) printf '%s\n' "$first" '{"cycle":2,"verdict":"fail"}' >"$3/chaos-report.jsonl" ;;
run*--fail-fast*)
	cd out/*/ && mkdir search
	printf '%s\n' '{"cycle":2,"interrupted":true}' "$first" >search/chaos-report.jsonl ;;
replay*"--cycle 2"*) echo '{"replay":{"outcome":"unproven","passed":1}}' ;;
replay*) echo '{"replay":{"outcome":"same_failure","failed":1}}' ;;
esac
`

func TestFailureThatTheTwinSharesDoesNotEndTheSearch(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, folder := range []string{"out", filepath.Dir(currentBuild)} {
		if err := os.Mkdir(folder, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(currentBuild, []byte(fakeChaosctl), 0o755); err != nil {
		t.Fatal(err)
	}
	c := &campaign{build: build{id: "fake", program: currentBuild}, limit: time.Minute}
	var got result
	err := findByTwin(t.Context(), options{out: "out", replays: 1, allowsBusy: true}, c, target{}, &got)
	if err != nil || !got.isFound() || got.Cycle != 2 || got.Rejected != 1 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestEachBugHasItsOwnNameAndADescription(t *testing.T) {
	t.Chdir(root)
	planted, err := plantedBugs(plantedFolder)
	if err != nil {
		t.Fatal(err)
	}
	libraries, _, err := libraryBugs()
	if err != nil || len(libraries) < 14 {
		t.Fatalf("got %d bugs of libraries, %v", len(libraries), err)
	}
	races, err := raceBugs()
	if err != nil || len(races) == 0 {
		t.Fatalf("got %d races, %v", len(races), err)
	}
	isTaken := map[string]bool{} // results are kept by name
	for _, b := range slices.Concat(planted, libraries, races) {
		text, err := os.ReadFile(b.description())
		if err != nil || !strings.Contains(string(text), b.planted+b.version) {
			t.Errorf("%s does not offer %s: %v", b.description(), b.name, err)
		}
		if isTaken[b.name] {
			t.Errorf("two bugs are named %s", b.name)
		}
		isTaken[b.name] = true
	}
}
