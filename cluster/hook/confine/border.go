// Package confine runs commands that may change only some folders. It needs neither root nor namespaces.
//
// A seccomp filter shows each call to this process before it runs. A Border decides about it, so that a stopped change has a name. Where
// the kernel has Landlock, that also stops a removal, creation or truncation whose path another thread replaces meanwhile.
// The same filter withholds signals for other processes. It keeps a command from all servers but its own, and those in its Reach.
// StartGuarded applies only that last part, and a Cluster confines all processes of a service in the same way.
// This guards against accidents, and not against hostile programs.
package confine

import (
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

// Border says what commands may change. Its paths are absolute and have no links.
type Border struct {
	Writable []string
	// Protected is a folder that must not change, even within a writable one. It may be empty.
	Protected string
	// IsProtected recognizes a file of that folder under another name.
	IsProtected func(*unix.Stat_t) bool
	// Overlay may be nil. What it discards is writable, even in the protected folder.
	Overlay Overlay
	Reach
}

// Overlay stands between commands and the host's files.
type Overlay interface {
	Discards(path string) bool
	// Reveal precedes the use of a socket or a named pipe.
	Reveal(path string)
}

// Violation is a call that was stopped.
type Violation struct {
	Call string `json:"call"`
	Path string `json:"path,omitempty"`
}

// Contains reports whether a clean path is a folder or lies within it.
func Contains(dir, path string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

// violation returns false if a call may run, or will fail anyway.
func (b Border) violation(a *filecall.Access) (Violation, bool) {
	switch {
	case a.IsHidden:
		return Violation{Call: "a call of a process that cannot be inspected"}, true
	case a.Name == filecall.Mount:
		return Violation{Call: "a change of mounts or of the root folder"}, true
	case a.Name == "", a.Name == filecall.Sync, a.Errno != 0:
		return Violation{}, false
	}
	for _, t := range a.Targets {
		if !b.permits(a, t) {
			return Violation{a.Name, t.Path}, true
		}
	}
	return Violation{}, false
}

// semaphores begins the files behind sem_open, which pools of processes need.
const semaphores = "/dev/shm/sem."

func (b Border) permits(a *filecall.Access, t filecall.Target) bool {
	switch {
	case t.Path == "", isStream(a, t), b.Overlay != nil && b.Overlay.Discards(t.Path):
		return true
	case b.Protected == "":
	case Contains(b.Protected, t.Path), t.Exists && b.IsProtected(&t.Stat):
		return false
	case a.Name == filecall.Rename && Contains(t.Path, b.Protected):
		return false
	case strings.HasPrefix(t.Path, semaphores):
		return true
	}
	return isWithin(b.Writable, t.Path)
}

// isStream reports whether a call sends data to something that stores none: a pipe, a terminal, /dev/null, or the settings of a process.
func isStream(a *filecall.Access, t filecall.Target) bool {
	if !slices.Contains([]string{filecall.Open, filecall.Truncate, filecall.Write, filecall.Map}, a.Name) {
		return false
	}
	if t.Is(unix.S_IFCHR) {
		return slices.ContainsFunc([]string{"null", "zero", "full", "*random", "tty*", "console", "ptmx", "pts/*"}, func(pattern string) bool {
			matches, _ := filepath.Match("/dev/"+pattern, t.Path) // the patterns are valid
			return matches
		})
	}
	inProc, isInProc := strings.CutPrefix(t.Path, "/proc/")
	return t.Is(unix.S_IFIFO) || t.Is(unix.S_IFSOCK) || isInProc && strings.IndexAny(inProc, "123456789") == 0
}
