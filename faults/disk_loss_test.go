package faults_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// onAwaitAcked calls a function instead of waiting for acknowledgements.
type onAwaitAcked struct {
	fault.Requests
	do func(n int)
}

func (r onAwaitAcked) AwaitAcked(_ context.Context, n int) (node int, err error) {
	r.do(n)
	return 2, nil
}

func TestLoseDiskRemovesTheData(t *testing.T) {
	target := newFakeCluster(3, 1).Target()
	target.Dirs = dataDirs(t, 3)
	w := inject(t, "lose_disk(node=1)", target).Window()
	for node, dir := range target.Dirs {
		entries, err := os.ReadDir(dir)
		if want := 2 * min(1, (node+2)%3); err != nil || len(entries) != want {
			t.Errorf("node %d has %d entries, %v, want %d", node, len(entries), err, want)
		}
	}
	diff(t, 2, w.Facts["files_removed"])
	if w.Disk != history.DiskEmpty || !w.Killed {
		t.Errorf("evidence %+v", w)
	}
}

func TestRevertDiskRestoresTheDataOfTheInjection(t *testing.T) {
	target := newFakeCluster(3, 1).Target()
	target.Dirs = dataDirs(t, 3)
	dir := target.Dirs[1]
	target.Requests = onAwaitAcked{target.Requests, func(n int) {
		if states, err := target.Nodes[1].ThreadStates(); err != nil || strings.Contains(string(states), "T") {
			t.Errorf("thread states %q, %v after the copy, want all running", states, err)
		}
		diff(t, 7, n)
		writeFile(t, filepath.Join(dir, "file"), "changed")
		writeFile(t, filepath.Join(dir, "new"), "new")
		if err := os.Remove(filepath.Join(dir, "folder")); err != nil {
			t.Fatal(err)
		}
	}}
	w := inject(t, "revert_disk(node=1,writes=7)", target).Window()
	content, err := os.ReadFile(filepath.Join(dir, "file"))
	if err != nil || string(content) != "old" {
		t.Errorf("the file contains %q, %v", content, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "new")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a newer file is left: %v", err)
	}
	if info, err := os.Stat(filepath.Join(dir, "folder")); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the folder was not restored: %v %v", info, err)
	}
	if entries, err := os.ReadDir(filepath.Dir(dir)); err != nil || len(entries) != 3 {
		t.Errorf("the copy is left: %v, %v", entries, err)
	}
	if w.Disk != history.DiskReverted || !w.Killed {
		t.Errorf("evidence %+v", w)
	}
}

func TestLoseNodesKillsTheAcknowledgingNodeAndOthers(t *testing.T) {
	for text, want := range map[string]int{"lose_nodes": 2, "lose_nodes(count=1)": 1} {
		target := newFakeCluster(5, 1).Target()
		target.Quorum = 3
		target.Requests = onAwaitAcked{target.Requests, func(int) {}}
		w := inject(t, text, target).Window()
		hasAcknowledging := false
		for _, node := range w.Nodes {
			hasAcknowledging = hasAcknowledging || node == 2
			<-target.Nodes[node].Exited()
		}
		if len(w.Nodes) != want || !hasAcknowledging || w.Disk != history.DiskGone {
			t.Errorf("%s: evidence %+v, want %d nodes with node 2", text, w, want)
		}
	}
}

func TestScheduleMustNotLoseEveryCopy(t *testing.T) {
	tests := map[string]int{ // the least quorum
		"kill then at once kill":             1,
		"lose_disk":                          2,
		"lose_nodes":                         2,
		"lose_nodes(count=3)":                4,
		"lose_disk then revert_disk":         2,
		"lose_disk then at once revert_disk": 3,
		"lose_disk then at once kill then at once lose_disk": 3,
	}
	for text, least := range tests {
		parsed, err := schedule.Parse(faults.Builtin(), text)
		if err != nil {
			t.Fatal(err)
		}
		for quorum := 1; quorum <= 5; quorum++ {
			var bad *fault.ScheduleError
			if err := parsed.CheckQuorum(quorum); errors.As(err, &bad) != (quorum < least) {
				t.Errorf("%s with a quorum of %d: %v", text, quorum, err)
			}
		}
	}
}
