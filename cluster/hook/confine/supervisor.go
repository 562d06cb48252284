package confine

import (
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// maxViolations bounds those that are kept of one command, and also its servers and signals.
const maxViolations = 20

// Hook decides about the calls that the border permits, one at a time. It does not see data for pipes and terminals.
type Hook func(*filecall.Access) seccomp.Decision

// Supervisor runs one command after the other within a border.
type Supervisor struct {
	border   Border
	guard    *guard
	decoder  *filecall.Decoder
	launcher *exec.Cmd
	requests *gob.Encoder
	replies  *gob.Decoder
	stop     func()

	signalArguments map[int]int

	mu       sync.Mutex // guards the fields below
	hook     Hook       // nil between commands
	contacts Contacts
}

// Contacts are the attempts of a command to reach beyond its run.
type Contacts struct {
	Violations []Violation
	Connections
	Signals []string // that were not sent
}

// New returns a supervisor, which must be closed. This executable must dispatch Launcher and diskcalls.Command.
func New(border Border) (*Supervisor, error) {
	writable := border.Writable
	if border.Overlay != nil { // its mounts change, and Landlock's rules cannot
		writable = []string{"/"}
	}
	cmd := exec.Command("/proc/self/exe", append([]string{launcherName}, writable...)...)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	s := &Supervisor{border: border, decoder: filecall.NewDecoder("/"), launcher: cmd, requests: gob.NewEncoder(in), replies: gob.NewDecoder(out)}
	s.signalArguments = signalArguments()
	s.guard = newGuard(border.Reach, s.reveal)
	matches := socketCalls()
	for number := range s.signalArguments {
		matches = append(matches, seccomp.Match{Number: uint32(number)})
	}
	s.stop, err = diskcalls.Supervise(cmd, matches, s.decide)
	return s, err
}

// Close ends all processes.
func (s *Supervisor) Close() {
	procs.KillTrees(s.launcher.Process.Pid)
	_ = s.launcher.Wait() // it was killed
	s.stop()
	s.guard.close()
}

func (s *Supervisor) decide(call seccomp.Call) seccomp.Decision {
	s.mu.Lock()
	defer s.mu.Unlock()
	if call.IsForeign {
		_ = unix.Kill(call.PID, unix.SIGKILL) // it could not even exit
		return s.refuse(Violation{Call: "a 32-bit program, whose calls chaosctl cannot read"})
	}
	if position, isSignal := s.signalArguments[call.Number]; isSignal {
		stray := straySignal(call, unix.Signal(int32(call.Args[position])), s.launcher.Process.Pid)
		s.contacts.Signals = withNew(s.contacts.Signals, stray)
		return seccomp.Decision{Skips: stray != ""}
	}
	if isSocketCall(call.Number) && call.Number != unix.SYS_BIND {
		return s.guard.decide(call)
	}
	a := s.decoder.Access(call.PID, call.Number, call.Args)
	if v, isViolation := s.border.violation(&a); isViolation {
		return s.refuse(v)
	}
	if call.Number == unix.SYS_BIND { // it may also create a file
		s.guard.decide(call)
	}
	if len(a.Targets) == 1 && a.Targets[0].Is(unix.S_IFIFO) && isStream(&a, a.Targets[0]) && !Contains(s.border.Protected, a.Targets[0].Path) {
		s.reveal(a.Targets[0].Path)
	}
	storesNothing := len(a.Targets) == 1 && (a.Targets[0].Path == "" || isStream(&a, a.Targets[0]))
	if a.Errno != 0 || storesNothing || s.hook == nil {
		return seccomp.Decision{Errno: a.Errno}
	}
	return s.hook(&a)
}

func (s *Supervisor) reveal(path string) {
	if s.border.Overlay != nil && path != "" {
		s.border.Overlay.Reveal(path)
	}
}

func withNew(all []string, text string) []string {
	if text == "" || slices.Contains(all, text) || len(all) == maxViolations {
		return all
	}
	return append(all, text)
}

func (s *Supervisor) refuse(v Violation) seccomp.Decision {
	isKnown := slices.ContainsFunc(s.contacts.Violations, func(other Violation) bool { return other.Path == v.Path })
	if !isKnown && len(s.contacts.Violations) < maxViolations {
		s.contacts.Violations = append(s.contacts.Violations, v)
	}
	return seccomp.Decision{Errno: unix.EROFS}
}

// setHook returns the contacts since its last call.
func (s *Supervisor) setHook(hook Hook) Contacts {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hook = hook
	contacts := s.contacts
	contacts.Connections = s.guard.take()
	s.contacts = Contacts{}
	return contacts
}

// Job is a command with all processes that it starts.
type Job struct {
	Group  int           // its process group
	Exited chan struct{} // closed after the end of its first process
	Ended  chan struct{} // closed after the end of the last one

	launcher int
	result   Result
	err      error
}

// Result is the end of a job.
type Result struct {
	Status syscall.WaitStatus
	Output []string // the last lines
	Error  string   // the message in its output that explains a failure, if there is one
	Contacts
}

// errStart means that the program of a command is missing or cannot run.
var errStart = errors.New("cannot start the command")

// Start starts a job. The caller must call Finish before it starts another one.
func (s *Supervisor) Start(c Command, hook Hook) (*Job, error) {
	s.setHook(hook)
	var started, exited, ended reply
	if err := errors.Join(s.requests.Encode(c), s.replies.Decode(&started)); err != nil {
		return nil, fmt.Errorf("the parent process of the command has ended: %w", err)
	}
	if started.Error != "" {
		return nil, fmt.Errorf("%w: %s", errStart, started.Error)
	}
	j := &Job{Group: started.PID, Exited: make(chan struct{}), Ended: make(chan struct{}), launcher: s.launcher.Process.Pid}
	go func() {
		defer close(j.Ended)
		err := s.replies.Decode(&exited)
		close(j.Exited)
		if err = errors.Join(err, s.replies.Decode(&ended)); err != nil {
			j.err = fmt.Errorf("the parent process of the command has ended: %w", err)
		}
		j.result = Result{Status: exited.Status, Output: ended.Output, Error: ended.Message, Contacts: s.setHook(nil)}
	}()
	return j, nil
}

// Times of a kill.
const (
	searchInterval = 50 * time.Millisecond // for processes that have left the group; a search reads all of /proc
	killTimeout    = 30 * time.Second
)

// Finish kills the processes that are left, and waits for their end.
func (j *Job) Finish() (Result, error) {
	select {
	case <-j.Ended:
	default:
		_ = unix.Kill(-j.Group, unix.SIGKILL) // the group may be empty
	}
	for deadline := time.After(killTimeout); ; {
		select {
		case <-j.Ended:
			return j.result, j.err
		case <-deadline:
			return Result{}, errors.New("a process of the command does not end after SIGKILL")
		case <-time.After(searchInterval):
			procs.KillTrees(descendants(j.launcher)...)
		}
	}
}
