package daemon

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/input/textfile"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
)

// findTimeout bounds a command that finds processes.
const findTimeout = 10 * time.Second

func (s Service) source() string {
	switch {
	case s.PIDFile != "":
		return "the pid file " + s.PIDFile
	case s.Unit != "":
		return "the unit " + s.Unit
	}
	return "the command " + s.PIDs.Args[0]
}

// named returns the pids that the source names. They may be those of any process.
func (s Service) named(ctx context.Context, start Starter) ([]int, error) {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	switch {
	case s.PIDFile != "":
		return s.readPIDFile()
	case s.Unit != "":
		return s.readUnit(ctx, start)
	}
	text, err := output(ctx, *s.PIDs, start)
	if err != nil {
		return nil, err
	}
	return parsePIDs(text)
}

const maxPIDFile = 1 << 20

// clockSlack covers the coarse times of files and of the start of the host.
const clockSlack = 2 * time.Second

// readPIDFile reads the first line, because some servers write more.
func (s Service) readPIDFile() ([]int, error) {
	info, err := os.Stat(s.PIDFile)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxPIDFile {
		return nil, fmt.Errorf("it must be a regular file of at most %d MiB", maxPIDFile>>20)
	}
	text, err := textfile.Read(s.PIDFile, maxPIDFile)
	if err != nil {
		return nil, cmp.Or(errors.Unwrap(err), err)
	}
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return parsePIDs(line)
}

// isStale reports whether a process has got its pid after the pid file was written.
func (s Service) isStale(id procs.ID) bool {
	info, err := os.Stat(s.PIDFile)
	return err == nil && time.Since(info.ModTime()) > uptime()-id.SinceBoot()+clockSlack
}

func uptime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) // every supported kernel has this clock
	return time.Duration(now.Nano())
}

// readUnit returns the main process, and the others in the unit's control group, which need not be its descendants.
func (s Service) readUnit(ctx context.Context, start Starter) ([]int, error) {
	pids, err := mainPID(ctx, start, s.Unit)
	group := "/" + strings.TrimSuffix(s.Unit, ".service") + ".service"
	for _, pid := range procs.All() {
		for line := range strings.Lines(readProc(pid, "cgroup")) {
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

// output runs a command. One that fails without a word has found nothing, like pgrep.
func output(ctx context.Context, c hostcmd.Command, start Starter) (string, error) {
	var stdout, stderr bytes.Buffer
	c.Detach = true // which limits the output
	status, err := c.Run(ctx, start, &stdout, &stderr)
	switch {
	case err != nil:
		return "", err
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case status.Code != 0 && stderr.Len() > 0:
		return "", fmt.Errorf("%s: %.200s", status.Text, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return stdout.String(), nil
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
