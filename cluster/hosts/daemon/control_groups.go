package daemon

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
)

// controlGroup is the group of a process in one hierarchy (cgroups(7)).
type controlGroup struct {
	Mount string `json:"mount"`
	Path  string `json:"path"` // below the mount
}

// controlGroupsOf returns those that this process can see.
func controlGroupsOf(pid int) (groups []controlGroup) {
	mounts, _ := mountinfo.GetMounts(mountinfo.FSTypeFilter("cgroup", "cgroup2")) // then it sees none
	for line := range strings.Lines(readProc(pid, "cgroup")) {
		_, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ":")
		controllers, path, _ := strings.Cut(rest, ":")
		for _, m := range mounts {
			isHierarchy := controllers == "" && m.FSType == "cgroup2" || strings.Contains(m.VFSOptions+",", ","+controllers+",")
			below, isBelow := strings.CutPrefix(path, m.Root) // both may begin with .. in a namespace
			if g := (controlGroup{m.Mountpoint, filepath.Join("/", below)}); isHierarchy && isBelow && g.has(pid) {
				groups = append(groups, g)
				break
			}
		}
	}
	return groups
}

func (g controlGroup) list() string { return filepath.Join(g.Mount, g.Path, "cgroup.procs") }

func (g controlGroup) has(pid int) bool {
	text, _ := os.ReadFile(g.list()) // it may be gone
	return slices.Contains(strings.Fields(string(text)), strconv.Itoa(pid))
}

func (g controlGroup) isFrozen() bool {
	v1, _ := os.ReadFile(filepath.Join(g.Mount, g.Path, "freezer.state")) // a group has at most one of the two files
	v2, _ := os.ReadFile(filepath.Join(g.Mount, g.Path, "cgroup.events"))
	return slices.Contains([]string{"FREEZING\n", "FROZEN\n"}, string(v1)) || strings.Contains(string(v2), "frozen 1")
}

// join moves this process into the group.
func (g controlGroup) join(mayCreate bool) error {
	if _, err := os.Stat(controlGroup{Mount: g.Mount}.list()); err != nil || g.has(os.Getpid()) { // another healer may have other mounts
		return err
	}
	if mayCreate {
		_ = os.MkdirAll(filepath.Dir(g.list()), 0o755) // the write reports it
	}
	return os.WriteFile(g.list(), []byte(strconv.Itoa(os.Getpid())), 0o600)
}
