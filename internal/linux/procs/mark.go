package procs

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Mark identifies a process and all that it starts, also daemons, and also after the agent has died. It is their soft
// RLIMIT_LOCKS, which Linux inherits but does not enforce. Unlike a cgroup or a namespace, that needs no rights and no cleanup.
type Mark uint64

// Unmarked is for processes that outlive the agent.
const Unmarked Mark = unix.RLIM_INFINITY

// memberBits are the low bits of a mark, which tell the members of one family apart.
const memberBits = 24

// NewFamily returns a random mark, from which Member derives others.
func NewFamily() Mark { return Mark(1<<62|rand.Uint64()>>2) >> memberBits << memberBits }

// Member returns another mark of the family.
func (m Mark) Member(number int) Mark { return m.family() | Mark(number)&(1<<memberBits-1) }

func (m Mark) family() Mark { return m >> memberBits << memberBits }

// OwnFamily returns the family of this process, or false if it has no mark.
func OwnFamily() (Mark, bool) {
	m := markOf(os.Getpid())
	return m.family(), m>>62 == 1 // see NewFamily
}

// CheckMarks returns an error if this process cannot mark others.
func CheckMarks() error {
	var own unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_LOCKS, &own); err != nil {
		return fmt.Errorf("read the limit of file locks: %w", err)
	}
	if own.Max != unix.RLIM_INFINITY {
		return fmt.Errorf("its processes cannot be marked, because ulimit -Hx is %d: make that unlimited", own.Max)
	}
	return nil
}

// Apply marks a running process, and the children that it starts from now on.
func (m Mark) Apply(pid int) error {
	if err := unix.Prlimit(pid, unix.RLIMIT_LOCKS, &unix.Rlimit{Cur: uint64(m), Max: unix.RLIM_INFINITY}, nil); err != nil {
		return fmt.Errorf("mark a process, which needs ulimit -Hx unlimited: %w", err)
	}
	return nil
}

// IsOn reports whether a process has the mark.
func (m Mark) IsOn(pid int) bool { return markOf(pid) == m }

// InFamily reports whether a process has any mark of the family.
func (m Mark) InFamily(pid int) bool { return markOf(pid).family() == m.family() }

// Starter starts marked processes. A process must start all its children with one Starter, because they inherit its own limit.
type Starter struct{ mu sync.Mutex }

// Start is cmd.Start.
func (s *Starter) Start(cmd *exec.Cmd, m Mark) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var own unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_LOCKS, &own); err != nil || m == Unmarked {
		return cmd.Start()
	}
	if err := m.Apply(os.Getpid()); err != nil {
		return err
	}
	return errors.Join(cmd.Start(), unix.Setrlimit(unix.RLIMIT_LOCKS, &own))
}

func markOf(pid int) Mark {
	var limit unix.Rlimit
	switch err := unix.Prlimit(pid, unix.RLIMIT_LOCKS, nil, &limit); {
	case err == nil:
		return Mark(limit.Cur)
	case errors.Is(err, unix.EPERM): // of another user, in a container
		text, _ := os.ReadFile(dirOf(pid) + "/limits")
		_, after, _ := strings.Cut(string(text), "Max file locks")
		soft, _, _ := strings.Cut(strings.TrimSpace(after), " ")
		if value, err := strconv.ParseUint(soft, 10, 64); err == nil {
			return Mark(value)
		}
	}
	return Unmarked
}

// Owner returns a function that reports whether a living process has the mark. Programs such as su reset limits, so the
// descendants of marked processes count too. To save time, that is not checked for processes that exist now.
func (m Mark) Owner() func(pid int) bool {
	older, self := All(), os.Getpid()
	slices.Sort(older)
	isMarked := func(pid int) bool { return pid != self && markOf(pid) == m }
	return func(pid int) bool {
		if _, isOlder := slices.BinarySearch(older, pid); !isMarked(pid) && (isOlder || !slices.ContainsFunc(Lineage(pid), isMarked)) {
			return false
		}
		_, ok := living(pid)
		return ok
	}
}

// killTimeout bounds the wait for the end of killed processes.
const killTimeout = 5 * time.Second

// Kill ends the processes with this mark and their descendants.
func (m Mark) Kill() error {
	_, err := KillAll(killTimeout, m.IsOn)
	return err
}

// KillFamily is Kill for all marks of the family. It returns the number of processes.
func (m Mark) KillFamily() (int, error) {
	return KillAll(killTimeout, m.InFamily)
}
