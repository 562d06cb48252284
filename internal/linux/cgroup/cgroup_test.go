package cgroup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/linux/cgroup"
)

// host writes the files of a process and of cgroup file systems into a folder, and returns it. ROOT in a text stands for it.
func host(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "ROOT", root)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

const (
	mountV1 = "30 25 0:26 %s ROOT/cpu,cpuacct rw shared:9 - cgroup cgroup rw,cpu,cpuacct\n31 25 0:27 / ROOT/cpuset rw - cgroup cgroup rw,cpuset\n"
	mountV2 = "32 25 0:28 / ROOT/v2 rw - cgroup2 cgroup2 rw,nsdelegate\n"
)

func TestParent(t *testing.T) {
	t.Parallel()
	v2 := func(top, slice string) map[string]string {
		return map[string]string{
			"cgroup": "0::/user.slice/a.scope\n", "mountinfo": mountV2, "v2/user.slice/a.scope/cgroup.subtree_control": "",
			"v2/cgroup.subtree_control": top, "v2/cgroup.procs": "", "v2/user.slice/cgroup.subtree_control": slice, "v2/user.slice/cgroup.procs": "",
		}
	}
	v1 := func(root, procs string) map[string]string {
		return map[string]string{"cgroup": "3:cpuset:/\n2:cpu,cpuacct:/docker/a\n0::/\n", "mountinfo": fmt.Sprintf(mountV1, root) + mountV2, procs: ""}
	}
	for name, test := range map[string]struct {
		files map[string]string
		want  string // a folder, or a part of the error
	}{
		"v1 beside v2":            {v1("/", "cpu,cpuacct/docker/a/cgroup.procs"), "cpu,cpuacct/docker/a"},
		"v1 in a container":       {v1("/docker/a", "cpu,cpuacct/cgroup.procs"), "cpu,cpuacct"},
		"v1 of another group":     {v1("/docker/b", "cpu,cpuacct/cgroup.procs"), "no cgroup file system has the cpu controller"},
		"v2":                      {v2("cpu memory", "cpu memory pids"), "v2/user.slice"},
		"v2 with both further up": {v2("cpu memory", "cpu"), "v2"},
		"v2 with only that one":   {v2("cpu", "cpu"), "v2/user.slice"},
		"v2 without it":           {v2("cpuset memory", ""), "passes the cpu controller on"},
	} {
		root := host(t, test.files)
		got, err := cgroup.Parent(root, cgroup.CPU)
		if err == nil && got.Dir != filepath.Join(root, test.want) || err != nil && !strings.HasSuffix(err.Error(), test.want) {
			t.Errorf("%s: got %q, %v, want %q", name, got.Dir, err, test.want)
		}
	}
}

// TestFilesOfVersion2 uses plain files, because a host has the controllers in only one version.
func TestFilesOfVersion2(t *testing.T) {
	t.Parallel()
	root := host(t, map[string]string{
		"chaosctl-a/cpu.max": "max 100000\n", "chaosctl-a/cpu.stat": "nr_periods 9\nnr_throttled 7\n",
		"chaosctl-a/memory.max": "max\n", "chaosctl-a/memory.swap.max": "max\n", "chaosctl-a/memory.current": "4096\n",
		"chaosctl-a/memory.events": "low 0\nhigh 0\nmax 4\noom 1\noom_kill 2\noom_group_kill 0\n",
	})
	g, err := cgroup.Group{Dir: root, IsV2: true}.Create("a")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := g.LimitMemory(1 << 20); err != nil || g.LimitCPU(5*time.Millisecond) != nil {
		t.Fatal(err)
	}
	use, _ := g.MemoryUse()
	hits, kills := g.MemoryEvents()
	swap, _ := os.ReadFile(filepath.Join(g.Dir, "memory.swap.max"))
	if got, want := fmt.Sprint(g.Limit(cgroup.CPU), g.Limit(cgroup.Memory), g.Throttled(), use, hits, kills, string(swap) == "0"), "5000 1048576 7 4096 5 2 true"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, c := range []cgroup.Controller{cgroup.CPU, cgroup.Memory} {
		if err := g.Lift(c); err != nil || g.Limit(c) != cgroup.Unlimited {
			t.Errorf("%s after Lift: %d, %v", c, g.Limit(c), err)
		}
	}
}

func TestSweepRemovesOnlyAbandonedGroups(t *testing.T) {
	t.Parallel()
	parent := cgroup.Group{Dir: t.TempDir()}
	for _, name := range []string{"chaosctl-abandoned", "docker"} {
		if err := os.Mkdir(filepath.Join(parent.Dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	used, err := parent.Create("used")
	if err != nil {
		t.Fatal(err)
	}
	if err := parent.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	left, _ := filepath.Glob(parent.Dir + "/*")
	if want := []string{used.Dir, filepath.Join(parent.Dir, "docker")}; fmt.Sprint(left) != fmt.Sprint(want) {
		t.Errorf("left %q, want %q", left, want)
	}
	if err := used.Remove(t.Context()); err != nil {
		t.Error(err)
	}
}
