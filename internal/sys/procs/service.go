package procs

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"chaosctl/internal/input/textfile"
)

// Service finds the processes of a server that chaosctl has not started. It has one of PIDFile, Unit and PIDs.
type Service struct {
	PIDFile string   `json:"pid_file,omitempty"`
	Unit    string   `json:"unit,omitempty"` // of systemd
	PIDs    *Command `json:"pids,omitempty"` // it prints them
	Ports   []int    `json:"ports,omitempty"`
}

// findTimeout bounds a command that finds processes.
const findTimeout = 10 * time.Second

// Find returns the processes of the service with their descendants, or why there are none. It never returns this process or its
// ancestors, whose command lines may look like that of the service.
func (s Service) Find(ctx context.Context, start func(*exec.Cmd) error) ([]ID, error) {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	var roots []int
	var err error
	var source string
	switch {
	case s.PIDFile != "":
		source = "the pid file " + s.PIDFile
		roots, err = s.readPIDFile()
	case s.Unit != "":
		source = "the unit " + s.Unit
		roots, err = s.readUnit(ctx, start)
	default:
		source = "the command " + s.PIDs.Args[0]
		roots, err = printedPIDs(ctx, *s.PIDs, start, "")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	own := Lineage(os.Getpid())
	if ids := Trees(slices.DeleteFunc(roots, func(pid int) bool { return slices.Contains(own, pid) })); len(ids) > 0 {
		return ids, nil
	}
	return nil, fmt.Errorf("%s names no running process", source)
}

const maxPIDFile = 1 << 20

// clockSlack covers the coarse times of files and of the start of the host.
const clockSlack = 2 * time.Second

// readPIDFile reads the first line, because some servers write more. It refuses a pid that another program has got since.
func (s Service) readPIDFile() ([]int, error) {
	info, err := os.Stat(s.PIDFile)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxPIDFile {
		return nil, fmt.Errorf("it must be a regular file of at most %d MiB", maxPIDFile>>20)
	}
	text, err := textfile.ReadLenient(s.PIDFile, maxPIDFile)
	if err != nil {
		return nil, cmp.Or(errors.Unwrap(err), err)
	}
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	pids, err := parsePIDs(line)
	for _, pid := range pids {
		if id, ok := Identify(pid); ok && id.startTime().After(info.ModTime().Add(clockSlack)) && !s.listens(pid) {
			return nil, fmt.Errorf("it is stale: process %d is newer, and does not listen on the ports of the node", pid)
		}
	}
	return pids, err
}

func (id ID) startTime() time.Time {
	text, _ := os.ReadFile("/proc/stat") // without it, every process seems old
	_, after, _ := strings.Cut(string(text), "\nbtime ")
	seconds, _, _ := strings.Cut(after, "\n")
	boot, _ := strconv.ParseInt(seconds, 10, 64)
	return time.Unix(boot+int64(id.Started/ticksPerSecond), 0) //nolint:gosec // no host runs that long
}

func (s Service) listens(root int) bool {
	return slices.ContainsFunc(ListenersOf(PIDsOf(Trees([]int{root}))), func(l Listener) bool { return slices.Contains(s.Ports, int(l.Address.Port())) })
}

// PIDsOf returns the pids of some processes.
func PIDsOf(ids []ID) []int {
	pids := make([]int, len(ids))
	for i, id := range ids {
		pids[i] = id.PID
	}
	return pids
}

// readUnit returns the main process, and the others in the unit's control group, which need not be its descendants.
func (s Service) readUnit(ctx context.Context, start func(*exec.Cmd) error) ([]int, error) {
	pids, err := printedPIDs(ctx, Command{Args: []string{"systemctl", "show", "--property=MainPID", s.Unit}}, start, "MainPID=")
	group := "/" + strings.TrimSuffix(s.Unit, ".service") + ".service"
	for _, pid := range All() {
		groups, _ := os.ReadFile(dirOf(pid) + "/cgroup") // it may have ended
		for line := range strings.Lines(string(groups)) {
			// The services of containers and of users, which may have the same name, are further down.
			_, path, _ := strings.Cut(line, ":/")
			slice, rest, isMember := strings.Cut("/"+path, group)
			if isMember && (rest == "\n" || rest[0] == '/') && strings.Count(slice, "/") == strings.Count(slice+"/", ".slice/") {
				pids = append(pids, pid)
			}
		}
	}
	return pids, err
}

// printedPIDs runs a command. One that fails without a word has found nothing, like pgrep.
func printedPIDs(ctx context.Context, c Command, start func(*exec.Cmd) error, label string) ([]int, error) {
	var stdout, stderr bytes.Buffer
	c.Detach = true // which limits the output
	status, err := c.Run(ctx, start, &stdout, &stderr)
	switch {
	case err != nil:
		return nil, err
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case status.Code != 0 && stderr.Len() > 0:
		return nil, fmt.Errorf("%s: %.200s", status.Text, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return parsePIDs(strings.TrimPrefix(stdout.String(), label))
}

func parsePIDs(text string) (pids []int, _ error) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		pid, err := strconv.ParseUint(word, 10, 31)
		if err != nil {
			return nil, fmt.Errorf("%.40q is no process id", word)
		}
		pids = append(pids, int(pid))
	}
	return pids, nil
}

// Limits of Revive.
const (
	shutdownTimeout = 90 * time.Second // as systemd allows by default
	appearTimeout   = 10 * time.Second // after the command has succeeded
	findInterval    = 20 * time.Millisecond
	// foregroundAfter is how long a command that goes on must have had processes. They are then more than its own steps.
	foregroundAfter = time.Second
)

// Revive waits for the end of processes that were told to end, and starts the service unless something else has done so. It returns once
// the service has a process. The command is never killed, because it may be the service itself.
func (s Service) Revive(ctx context.Context, ending []ID, c Command, start func(*exec.Cmd) error) error {
	awaitEnd(ending)
	if s.Unit != "" { // its start is harmless if it runs, but systemd refuses it after a few quick ones
		_, _ = printedPIDs(ctx, Command{Args: []string{"systemctl", "reset-failed", s.Unit}}, start, "")
	} else if _, err := s.Find(ctx, start); err == nil {
		return nil
	}
	ended := make(chan error, 1)
	go func() { ended <- c.runToEnd(start) }() // it ends with the command, or with this process
	var failure error
	var seen time.Time
	for ticker := time.NewTicker(findInterval); ; {
		hasEnded := ended == nil
		_, missing := s.Find(ctx, start)
		if missing != nil || seen.IsZero() {
			seen = time.Now()
		}
		switch {
		case missing == nil && (hasEnded || time.Since(seen) >= foregroundAfter):
			return nil
		case failure != nil:
			return failure
		}
		select {
		case failure = <-ended:
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, appearTimeout)
			defer cancel() //nolint:gocritic // this happens once
			ended = nil
		case <-ticker.C:
		case <-ctx.Done():
			return fmt.Errorf("after the command, %w", cmp.Or(missing, context.Cause(ctx)))
		}
	}
}

func (c Command) runToEnd(start func(*exec.Cmd) error) error {
	var output bytes.Buffer
	c.Detach = true
	status, err := c.Run(context.Background(), start, &output, &output)
	if err != nil || status.Code == 0 {
		return err
	}
	words := strings.Join(strings.Fields(output.String()), " ")
	return fmt.Errorf("%s: %s", status.Text, cmp.Or(strings.ToValidUTF8(words[max(0, len(words)-400):], ""), "no output"))
}

// awaitEnd kills the processes that do not end in time.
func awaitEnd(ids []ID) {
	for began := time.Now(); len(Inspect(ids)) > 0 && time.Since(began) < shutdownTimeout+killTimeout; <-time.After(findInterval) {
		for _, id := range ids {
			if time.Since(began) > shutdownTimeout {
				_ = id.Signal(syscall.SIGKILL) // it may have ended
			}
		}
	}
}
