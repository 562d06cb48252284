package simdisk

import (
	"fmt"
	"slices"
	"testing"
)

func TestUndoneNamesEachKindOfChange(t *testing.T) {
	before := Inventory{map[fileID]inventoryFile{
		"1": {name: "journal", size: 50 << 10}, "2": {name: "index", size: 1 << 20, dirty: 8192}, "3": {name: "manifest", size: 10},
		"4": {name: "safe", size: 7}, "5": {name: "refs/w1", size: 41}, "6": {name: "refs/w2", size: 41}, "7": {name: "moved"}, "8": {name: "short"},
	}}
	after := Inventory{map[fileID]inventoryFile{
		"1": {name: "journal", size: 2 << 10}, "2": {name: "index", size: 1 << 20}, "old": {name: "manifest", size: 9},
		"4": {name: "safe", size: 7}, "7": {name: "moved.tmp"}, "8": {name: "short", size: 5}, "9": {name: "lock"},
	}}
	var got []string
	for _, file := range before.Undone(after, 0) {
		got = append(got, fmt.Sprint(file))
	}
	want := []string{
		"index: up to 8192 bytes overwritten, never synced",
		"journal: 48 KiB written, never synced",
		"lock: removed, never synced",
		"manifest: replaced, but the old file is back, the rename was never synced",
		"moved: renamed, never synced",
		"refs/w1 and 1 like it: created with 82 bytes and gone, the new name was never synced",
		"short: truncated, never synced",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestUndoneBetweenSamplesNamesOnlyWhatBothHave(t *testing.T) {
	earlier := Inventory{map[fileID]inventoryFile{"1": {name: "journal", size: 100}, "2": {name: "deleted meanwhile"}}}
	later := Inventory{map[fileID]inventoryFile{"1": {name: "journal", size: 900}, "3": {name: "created meanwhile"}}}
	after := Inventory{map[fileID]inventoryFile{"1": {name: "journal", size: 40}}}
	if got := fmt.Sprint(Undone(earlier, later, after, 0)); got != "[journal: 60 bytes written, never synced]" {
		t.Errorf("got %s", got)
	}
}
