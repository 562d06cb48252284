package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/stdlib/each"
)

const cgroupMount = "/sys/fs/cgroup"

// Limits hold for all processes of a container together. Zero means none.
type Limits struct {
	Memory int64 // in bytes
	PIDs   int64
}

// Cgroups enforce the limits of a container in all its runs. Faults use the same ones.
type Cgroups map[cgroup.Controller]cgroup.Group

// Enforce creates the cgroups for the container on a disk. Call remove after its end, also after an error.
func (l Limits) Enforce(disk string) (groups Cgroups, remove func(context.Context) error, err error) {
	var created []*cgroup.Owned
	remove = func(ctx context.Context) error {
		return errors.Join(each.Map(created, func(g *cgroup.Owned) error { return g.Remove(ctx) })...)
	}
	groups = Cgroups{}
	for controller, limit := range map[cgroup.Controller]int64{cgroup.Memory: l.Memory, cgroup.PIDs: l.PIDs} {
		if limit == 0 {
			continue
		}
		parent, err := cgroup.Parent(cgroup.Self, controller)
		if err != nil {
			return nil, remove, err
		}
		group, err := parent.Create(cgroup.NameOfNode(disk))
		if err != nil {
			return nil, remove, err
		}
		created = append(created, group)
		groups[controller] = group.Group
		if controller == cgroup.Memory {
			_, err = group.LimitMemory(limit)
		} else {
			err = group.LimitPIDs(limit)
		}
		if err != nil {
			return nil, remove, err
		}
	}
	return groups, remove, nil
}

// mounts shows a container its limits, from which runtimes derive the size of their heaps. Java also needs the other controllers.
func (c Cgroups) mounts() (all []mountPoint) {
	if len(c) == 0 {
		return nil
	}
	if unified := cmp.Or(c[cgroup.Memory], c[cgroup.PIDs]); unified.IsV2 {
		return []mountPoint{bind(unified.Dir, cgroupMount).readOnly()}
	}
	for _, controller := range []cgroup.Controller{cgroup.Memory, cgroup.PIDs, cgroup.CPU, "cpuacct", "cpuset"} {
		inherited, _ := cgroup.Of(cgroup.Self, controller) // a host need not have all
		if group := cmp.Or(c[controller], inherited); group.Dir != "" && !group.IsV2 {
			all = append(all, bind(group.Dir, filepath.Join(cgroupMount, string(controller))).readOnly())
		}
	}
	return slices.Insert(all, 0, special("tmpfs", cgroupMount, "mode=755").readOnly())
}

// open returns a function that moves this process into the groups, also from another root folder. Call that as late as possible,
// so that the threads and the memory of chaosctl do not count.
func (c Cgroups) open() (enter func() error, err error) {
	var entries []*os.File
	isV2 := false
	for _, group := range c {
		entry, err := group.OpenEntry()
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry)
		isV2 = group.IsV2
	}
	return func() error {
		for _, entry := range entries {
			_, err := entry.WriteString("0")
			if err := cmp.Or(err, entry.Close()); err != nil {
				return fmt.Errorf("enter its cgroup: %w", err)
			}
		}
		if isV2 { // as in Docker, the container then sees its group as the root
			return os.NewSyscallError("unshare", unix.Unshare(unix.CLONE_NEWCGROUP))
		}
		return nil
	}, nil
}
