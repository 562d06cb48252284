// Package cgroup limits the CPU time and the memory of processes, with version 1 or 2 of control groups (cgroups(7)). It changes
// only groups that it has created.
package cgroup

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"golang.org/x/sys/unix"
)

// Controller is a resource that a group limits.
type Controller string

// The controllers of this package.
const (
	CPU    Controller = "cpu"
	Memory Controller = "memory"
	PIDs   Controller = "pids"
)

// Self is the folder of this process for Of and Parent.
const Self = "/proc/self"

// Group is a control group.
type Group struct {
	Dir   string
	IsV2  bool
	mount string // the folder of the highest group that is visible
}

// Of returns the group in which a controller accounts for a process, given its folder in /proc.
func Of(process string, c Controller) (Group, error) { return locate(process, process, c) }

// OfNode is Of for a process of a node, which may have other mounts, and groups of its own below the one that Create has made.
func OfNode(process string, c Controller) (Group, error) {
	g, err := locate(process, Self, c)
	own, _ := Of(Self, c)
	for above := g; err == nil && above != own && above.Dir != g.mount; above.Dir = filepath.Dir(above.Dir) {
		if strings.HasPrefix(filepath.Base(above.Dir), prefix) {
			return above, nil
		}
	}
	return g, err
}

// locate finds the group of a process in the mounts of a viewer.
func locate(process, viewer string, c Controller) (Group, error) {
	memberships, err := os.ReadFile(process + "/cgroup")
	if err != nil {
		return Group{}, err
	}
	table, err := os.ReadFile(viewer + "/mountinfo")
	if err != nil {
		return Group{}, err
	}
	mounts, err := mountinfo.GetMountsFromReader(bytes.NewReader(table), mountinfo.FSTypeFilter("cgroup", "cgroup2"))
	if err != nil {
		return Group{}, err
	}
	path, isV2 := "", true
	for line := range strings.Lines(string(memberships)) {
		switch fields := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3); {
		case len(fields) < 3:
		case hasWord(fields[1], c):
			path, isV2 = fields[2], false
		case fields[0] == "0" && isV2:
			path = fields[2]
		}
	}
	for _, m := range slices.Backward(mounts) { // later mounts hide earlier ones
		if isV2 != (m.FSType == "cgroup2") || !isV2 && !hasWord(m.VFSOptions, c) {
			continue
		}
		if below, err := filepath.Rel(m.Root, path); err == nil && filepath.IsLocal(below) {
			return Group{Dir: filepath.Join(m.Mountpoint, below), IsV2: isV2, mount: m.Mountpoint}, nil
		}
	}
	return Group{}, fmt.Errorf("no cgroup file system has the %s controller", c)
}

func hasWord(list string, c Controller) bool {
	return slices.Contains(strings.Fields(strings.ReplaceAll(list, ",", " ")), string(c))
}

// Parent returns the group below which a process can create groups with a controller.
//
// In version 1 that is its own, so that its limits still hold. In version 2, a group with processes cannot pass controllers on,
// so it is the nearest one above that does. A process is in only one group there, so one with more controllers is preferred.
func Parent(process string, c Controller) (Group, error) {
	own, err := Of(process, c)
	if err != nil {
		return Group{}, err
	}
	if !own.IsV2 {
		return own, own.checkWritable()
	}
	problem := fmt.Errorf("no cgroup from %s upwards passes the %s controller on", own.Dir, c)
	for _, wanted := range [][]Controller{{CPU, Memory, PIDs}, {CPU, Memory, c}, {Memory, c}, {c}} {
		for g := own; ; g.Dir = filepath.Dir(g.Dir) {
			enabled, _ := g.read("cgroup.subtree_control") // one that cannot be read is of no use
			if !slices.ContainsFunc(wanted, func(c Controller) bool { return !hasWord(enabled, c) }) {
				if problem = g.checkWritable(); problem == nil {
					return g, nil
				}
			}
			if g.Dir == g.mount {
				break
			}
		}
	}
	return Group{}, problem
}

// Remedy says how to get a Parent. It suggests Delegate, because systemd turns the cpu controller on only while a unit asks for it.
func Remedy() string {
	if os.Geteuid() == 0 {
		return "with systemd, run: systemd-run --scope -p Delegate=yes chaosctl ...; in a container, give it a writable cgroup"
	}
	return "run as root, or with cgroup v2 in a session of systemd, as with: systemd-run --user --scope -p Delegate=yes chaosctl ..."
}

func (g Group) checkWritable() error {
	if err := errors.Join(unix.Access(g.Dir, unix.W_OK), unix.Access(filepath.Join(g.Dir, processList), unix.W_OK)); err != nil {
		reason, _, _ := strings.Cut(err.Error(), "\n")
		return fmt.Errorf("cannot create a cgroup in %s: %s", g.Dir, reason)
	}
	return nil
}

func (g Group) read(file string) (string, error) {
	text, err := os.ReadFile(filepath.Join(g.Dir, file))
	return strings.TrimSpace(string(text)), err
}

func (g Group) write(file, value string) error {
	f, err := os.OpenFile(filepath.Join(g.Dir, file), os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(value)
	return errors.Join(err, f.Close())
}
