package cgroup_test

import (
	"os"
	"path/filepath"
	"testing"

	"chaosctl/internal/linux/cgroup"
)

func TestOOMWatch(t *testing.T) {
	const (
		before = "oom 0\noom_kill 1\n"
		after  = "oom 0\noom_kill 2\n"

		inV1, inV2, withoutController, inRoot, ended = 1, 2, 3, 4, 5 // process ids

		counterV1 = "memory/node/memory.oom_control"
		counterV2 = "v2/node/memory.events.local"
	)
	for name, test := range map[string]struct {
		pids    []int
		changes map[string]string
		want    bool
	}{
		"no kill":                     {nil, nil, false},
		"unknown groups":              {nil, map[string]string{"vmstat": after}, true},
		"own group in version 1":      {[]int{inV1}, map[string]string{"vmstat": after, counterV1: after}, true},
		"other group in version 1":    {[]int{inV1}, map[string]string{"vmstat": after}, false},
		"own group in version 2":      {[]int{inV2}, map[string]string{"vmstat": after, counterV2: after}, true},
		"other group in version 2":    {[]int{ended, inV2}, map[string]string{"vmstat": after}, false},
		"group of the second process": {[]int{inV1, inV2}, map[string]string{"vmstat": after, counterV2: after}, true},
		"counted above":               {[]int{withoutController}, map[string]string{"vmstat": after, counterV2: after}, true},
		"not counted above":           {[]int{withoutController}, map[string]string{"vmstat": after}, false},
		"group without a counter":     {[]int{inV2, inRoot}, map[string]string{"vmstat": after}, true},
		"counter is gone":             {[]int{inV2}, map[string]string{"vmstat": after, counterV2: ""}, true},
		"counter is gone, no kill":    {[]int{inV2}, map[string]string{counterV2: ""}, false},
	} {
		t.Run(name, func(t *testing.T) {
			root := host(t, map[string]string{
				"self/mountinfo": "30 25 0:26 / ROOT/memory rw - cgroup cgroup rw,memory\n" + mountV2,
				"1/cgroup":       "4:memory:/node\n0::/\n",
				"2/cgroup":       "0::/node\n",
				"3/cgroup":       "0::/node/worker\n",
				"4/cgroup":       "0::/\n",
				"vmstat":         before,
				counterV1:        before,
				counterV2:        before,
			})
			watch := cgroup.WatchOOM(root)
			watch.Narrow(test.pids)
			for file, text := range test.changes {
				if err := os.WriteFile(filepath.Join(root, file), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if got := watch.HasKilled(); got != test.want {
				t.Errorf("HasKilled = %t, want %t", got, test.want)
			}
		})
	}
}
