//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// residueLimit is how long the kernel may take to end the sandboxes of an ended chaosctl. Leftovers would never end by themselves.
const residueLimit = 30 * time.Second

// wantPrompt checks that something took at most two seconds. A busy machine gets more, by the number of threads that wait for each CPU.
func wantPrompt(t *testing.T, what string, began time.Time) {
	t.Helper()
	took := time.Since(began)
	var average, ignored, now float64
	if _, err := fmt.Sscanf(string(fileContent(t, "/proc/loadavg")), "%f %f %f %f/", &average, &ignored, &ignored, &now); err != nil {
		t.Fatal(err)
	}
	if limit := 2 * max(1, max(average, now)/float64(runtime.NumCPU())); took.Seconds() > limit {
		t.Errorf("%s took %v, want at most %.1fs", what, took, limit)
	}
}

// wantNoResidue checks that an ended command has left no process and no mount, and that the temporary folder is empty.
func wantNoResidue(t *testing.T, w workspace) {
	t.Helper()
	left := awaitNoResidue(func() []string { return append(residue(t, w.dir), entries(t, w.tmp)...) })
	if len(left) > 0 {
		t.Errorf("%v after its end, chaosctl has left %q", residueLimit, left)
	}
}

// awaitNoResidue calls find until it finds nothing or residueLimit is over.
func awaitNoResidue(find func() []string) []string {
	for deadline := time.Now().Add(residueLimit); ; time.Sleep(10 * time.Millisecond) {
		found := find()
		if len(found) == 0 || time.Now().After(deadline) {
			return found
		}
	}
}

func residue(t *testing.T, dir string) []string {
	t.Helper()
	var left []string
	for _, pid := range ownProcesses() {
		if !descendsFrom(pid, os.Getpid()) { // others belong to a command of a parallel test, which still runs
			left = append(left, fmt.Sprintf("process %d %s", pid, cmdline(pid)))
		}
	}
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(mounts)) {
		if strings.Contains(line, dir) {
			left = append(left, "mount "+strings.TrimSpace(line))
		}
	}
	return left
}

func entries(t *testing.T, dir string) []string {
	t.Helper()
	found, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range found {
		names = append(names, "file "+filepath.Join(dir, e.Name()))
	}
	return names
}

// ownProcesses returns the processes of all programs that TestMain built.
func ownProcesses() []int {
	found, _ := filepath.Glob("/proc/[0-9]*/exe")
	var pids []int
	for _, link := range found {
		path, err := os.Readlink(link)
		if err != nil || !strings.HasPrefix(path, bin+"/") {
			continue // ended, or another program
		}
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(link))); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

func descendsFrom(pid, ancestor int) bool {
	for pid > 1 && pid != ancestor {
		fields := statFields(fmt.Sprintf("/proc/%d", pid))
		if len(fields) < 2 {
			return false // an ancestor has just ended
		}
		pid, _ = strconv.Atoi(fields[1])
	}
	return pid == ancestor
}

func cmdline(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return strings.ReplaceAll(string(text), "\x00", " ")
}

// namespaces returns the namespaces of processes, without those of this test.
func namespaces(pids []int) []string {
	own := namespacesOf("thread-self") // self is the main thread, which stays in a test host if it has dialed from there
	var found []string
	for _, pid := range pids {
		for _, ns := range namespacesOf(strconv.Itoa(pid)) {
			if !slices.Contains(own, ns) && !slices.Contains(found, ns) {
				found = append(found, ns)
			}
		}
	}
	return found
}

func namespacesOf(pid string) []string {
	links, _ := filepath.Glob(filepath.Join("/proc", pid, "ns", "*"))
	var found []string
	for _, link := range links {
		if ns, err := os.Readlink(link); err == nil {
			found = append(found, ns)
		}
	}
	return found
}

// namespacesInUse returns the namespaces that a process is in or has open. It ignores zombies, because some
// machines take long to reap them.
func namespacesInUse(wanted []string) []string {
	var found []string
	for _, pattern := range []string{"/proc/[0-9]*/ns/*", "/proc/[0-9]*/fd/*"} {
		links, _ := filepath.Glob(pattern)
		for _, link := range links {
			ns, err := os.Readlink(link)
			if err == nil && slices.Contains(wanted, ns) && !hasEnded(filepath.Dir(filepath.Dir(link))) {
				found = append(found, ns+" by "+link)
			}
		}
	}
	return found
}

// hasEnded reports whether a process is a zombie or does not exist.
func hasEnded(proc string) bool {
	fields := statFields(proc)
	return len(fields) == 0 || fields[0] == "Z" || fields[0] == "X"
}

// statFields returns the fields of proc_pid_stat(5) after the name, or none if the process does not exist.
func statFields(proc string) []string {
	stat, _ := os.ReadFile(filepath.Join(proc, "stat"))
	return strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
}

// loopDevices has the number of the attachment (diskseq) of each loop device, since other tests use a device again at once.
type loopDevices map[string]string

// disksInUse returns the loop devices that processes have mounted. A device holds the FUSE connection of its drive.
func disksInUse(pids []int) loopDevices {
	devices := loopDevices{}
	for _, pid := range pids {
		mounts, _ := os.ReadFile(fmt.Sprintf("/proc/%d/mounts", pid))
		for line := range strings.Lines(string(mounts)) {
			if name, isDevice := strings.CutPrefix(strings.Fields(line)[0], "/dev/"); isDevice && strings.Contains(line, bin) {
				if number, err := os.ReadFile("/sys/block/" + name + "/diskseq"); err == nil && strings.HasPrefix(name, "loop") {
					devices[name] = string(number)
				}
			}
		}
	}
	return devices
}

func (d loopDevices) left() (attached []string) {
	for name, before := range d {
		_, err := os.Stat("/sys/block/" + name + "/loop")
		if now, _ := os.ReadFile("/sys/block/" + name + "/diskseq"); err == nil && string(now) == before {
			attached = append(attached, "loop device "+name)
		}
	}
	return attached
}
