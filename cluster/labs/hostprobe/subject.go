package hostprobe

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/linux/procs"
)

const subjectProgram = "probe-subject"

const pollInterval = time.Millisecond

// response says what the subject has seen.
type response struct {
	Time       time.Time
	SyncFailed bool
}

// serveSubject syncs a file and reads the clock for each line of its input.
func serveSubject(_ context.Context, _ []string, in io.Reader, out io.Writer) error {
	file, err := os.Create("data")
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		syncErr := file.Sync()
		if err := json.NewEncoder(out).Encode(response{Time: time.Now(), SyncFailed: syncErr != nil}); err != nil {
			return err
		}
	}
	return lines.Err()
}

// subject is a process that stands for a node.
type subject struct {
	cmd       *exec.Cmd
	requests  io.Writer
	responses *json.Decoder
}

// startSubject returns once the subject has responded. The functions change its command.
func startSubject(dir string, wrappers ...func(*exec.Cmd) error) (*subject, error) {
	var stderr bytes.Buffer
	cmd := cluster.Self(subjectProgram)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	for _, wrap := range wrappers {
		if err := wrap(cmd); err != nil {
			return nil, err
		}
	}
	requests, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	responses, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	s := &subject{cmd: cmd, requests: requests, responses: json.NewDecoder(responses)}
	if _, err := s.ask(); err != nil {
		s.kill()
		return nil, fmt.Errorf("a process ended at its start: %w: %s", err, &stderr)
	}
	return s, nil
}

func (s *subject) pid() int { return s.cmd.Process.Pid }

func (s *subject) ask() (r response, err error) {
	if _, err := fmt.Fprintln(s.requests); err != nil {
		return r, err
	}
	err = s.responses.Decode(&r)
	return r, err
}

func (s *subject) whileStopped(ctx context.Context, do func() error) error {
	if err := s.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	err := cluster.Await(ctx, pollInterval, func(context.Context) error {
		states, err := procs.ThreadStates(s.pid())
		if len(bytes.Trim(states, "T")) > 0 {
			return errors.New("a thread has not stopped")
		}
		return err
	})
	if err == nil {
		err = do()
	}
	return errors.Join(err, s.cmd.Process.Signal(syscall.SIGCONT))
}

func (s *subject) kill() {
	_ = s.cmd.Process.Kill() // it may have ended
	_ = s.cmd.Wait()
}
