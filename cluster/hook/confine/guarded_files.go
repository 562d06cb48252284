package confine

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/stdlib/each"
)

// guardedFiles refuses the changes of the host's files where a cluster cannot have a copy. The cluster may add entries to the
// temporary folders, such as a socket or a lock file. They are its own, and end with it.
type guardedFiles struct {
	dir     string
	temps   []string
	decoder *filecall.Decoder

	mu      sync.Mutex // guards the fields below, and the use of decoder
	border  Border
	created map[string]bool
	stopped []string // paths
	calls   []string // that were stopped without one
}

func newGuardedFiles(dir string, shared []string) *guardedFiles {
	f := &guardedFiles{dir: withoutLinks(dir), decoder: filecall.NewDecoder("/"), created: map[string]bool{}}
	f.temps = each.Map([]string{os.TempDir(), "/tmp", "/var/tmp", "/dev/shm", "/run/lock"}, withoutLinks)
	f.border.Writable = append(slices.Clone(shared), f.dir, "/sys/fs/cgroup") // faults on resources let a node join its group
	return f
}

// matches leaves out the calls that write to an open file, because its open has been checked.
func (f *guardedFiles) matches() (all []seccomp.Match) {
	for _, c := range filecall.SystemCalls(filecall.Open, filecall.Rename, filecall.Unlink) {
		m := seccomp.Match{Number: uint32(c.Number)}
		if c.Flags > 0 {
			m.Argument = uint32(c.Flags)
			m.AnyBit = filecall.ChangingFlags | unix.O_ACCMODE
		}
		all = append(all, m)
	}
	for _, number := range append(filecall.OtherChanges(), unix.SYS_TRUNCATE, unix.SYS_IO_URING_SETUP) {
		all = append(all, seccomp.Match{Number: uint32(number)})
	}
	return all
}

// cachePath matches the files that interpreters and test tools keep for themselves, and can do without.
var cachePath = regexp.MustCompile(`/(__pycache__|hsperfdata_[^/]*|\.?pytest[-_]cache[^/]*)(/|$)`)

func (f *guardedFiles) decide(call seccomp.Call) seccomp.Decision {
	f.mu.Lock()
	defer f.mu.Unlock()
	a := f.decoder.Access(call.PID, call.Number, call.Args)
	if a.Errno == unix.ENOSYS && !a.IsHidden { // a ring changes files without a system call
		if call.Number == unix.SYS_IO_URING_SETUP {
			f.calls = withNew(f.calls, "io_uring")
		}
		return seccomp.Decision{Errno: a.Errno}
	}
	if a.Name == filecall.Open && slices.Contains(f.temps, a.Targets[0].Path) { // O_TMPFILE creates a file without a name
		return seccomp.Decision{}
	}
	if a.Errno == 0 {
		a.Targets = slices.DeleteFunc(a.Targets, f.claim)
	}
	v, isViolation := f.border.violation(&a)
	switch {
	case !isViolation:
		return seccomp.Decision{}
	case v.Path == "":
		f.calls = withNew(f.calls, v.Call)
	case !cachePath.MatchString(v.Path):
		f.stopped = withNew(f.stopped, v.Path)
	}
	return seccomp.Decision{Errno: unix.EROFS}
}

// claim reports whether a target belongs to the cluster because it is new in a temporary folder, or has no name.
func (f *guardedFiles) claim(t filecall.Target) bool {
	if !t.Exists && slices.Contains(f.temps, filepath.Dir(t.Path)) && !isWithin(f.border.Writable, t.Path) {
		f.created[t.Path] = true
	}
	for path := t.Path; filepath.IsAbs(path) && path != "/"; path = filepath.Dir(path) {
		if f.created[path] {
			return true
		}
	}
	return t.Exists && t.Stat.Nlink == 0
}

func (f *guardedFiles) isOwnSocket(path string) bool { return Contains(f.dir, path) }

func (f *guardedFiles) refused() (files, calls []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.stopped), slices.Clone(f.calls)
}

func (f *guardedFiles) close() (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for path := range f.created {
		err = errors.Join(err, filetree.Remove(path))
	}
	return err
}
