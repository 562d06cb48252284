package aimemory_test

import (
	"testing"

	"chaosctl/cluster/systems/aimemory"
)

func TestLogLines(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]struct{ crash, diskFull bool }{
		"panic: runtime error: index out of range":                   {crash: true},
		"fatal error: concurrent map writes":                         {crash: true},
		"thread 'main' panicked at src/main.rs:2:5":                  {crash: true},
		"Segmentation fault (core dumped)":                           {crash: true},
		"WARN no panic: all is well":                                 {},
		"write /data/log: No space left on device":                   {diskFull: true},
		"ERROR: file is not a database; database or disk is full, 2": {crash: true, diskFull: true},
		"": {},
	} {
		got := aimemory.Kind().Log.Classify(line)
		if crash, diskFull := got.IsCrash || got.IsDamage, got.IsDiskFull; crash != want.crash || diskFull != want.diskFull {
			t.Errorf("%q: crash %v, disk full %v; want %+v", line, crash, diskFull, want)
		}
	}
}
