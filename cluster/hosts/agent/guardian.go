package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/journal"
)

// guardian is the agent's side of a process that heals for it. That process has a session of its own, and shares the journal's lock.
// A nil guardian does nothing.
type guardian struct {
	journal *journal.Journal
	lease   time.Duration
	start   func(*exec.Cmd) error

	mu          sync.Mutex // guards the fields below
	process     *os.Process
	renewals    io.Writer
	renewed     time.Time
	ended       chan struct{}
	isDismissed bool
}

func (g *guardian) launch() (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isDismissed {
		return nil
	}
	cmd := cluster.Self(guardianProgram, g.journal.Dir, g.lease.String())
	cmd.Args[0], cmd.ExtraFiles, cmd.SysProcAttr = os.Args[0], []*os.File{g.journal.Lock}, &syscall.SysProcAttr{Setsid: true}
	if g.renewals, err = cmd.StdinPipe(); err == nil {
		err = g.start(cmd)
	}
	if err != nil {
		return fmt.Errorf("start the guardian: %w", err)
	}
	ended := make(chan struct{})
	g.process, g.ended = cmd.Process, ended
	go func() {
		_ = cmd.Wait()
		close(ended)
		if cmd.ProcessState.Exited() || g.launch() != nil { // without a guardian, no fault is safe
			g.mu.Lock()
			defer g.mu.Unlock()
			if !g.isDismissed {
				_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
			}
		}
	}()
	return nil
}

func (g *guardian) renew() {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.renewed) > renewalInterval(g.lease)/2 {
		g.renewed = time.Now()
		_, _ = g.renewals.Write([]byte{0}) // one that has ended is replaced
	}
}

func (g *guardian) pid() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.process.Pid
}

// dismiss ends the guardian of a clean host. Otherwise it stays, and tries again when the agent has ended.
func (g *guardian) dismiss(isClean bool) {
	if g == nil || !isClean {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isDismissed = true
	_ = g.process.Kill()
	<-g.ended
}

// lockFD is the guardian's file descriptor for the journal's lock.
const lockFD = 3

// guard is the guardian. It heals when stdin ends or stays silent, or when it is asked to end.
func guard(ctx context.Context, args []string, in io.Reader, _ io.Writer) error {
	if len(args) != 2 {
		return errors.New("give the folder of a journal and a lease")
	}
	syscall.CloseOnExec(lockFD) // a service that it starts must not hold the lock
	lease, err := time.ParseDuration(args[1])
	if err != nil {
		return err
	}
	j, err := journal.Open(args[0])
	if err != nil {
		return err
	}
	ctx, lapse := context.WithCancel(ctx)
	defer lapse()
	silence := time.AfterFunc(guardianPatience(lease), lapse)
	go func() { // ends with the agent
		defer lapse()
		for renewal := make([]byte, 64); ; silence.Reset(guardianPatience(lease)) {
			if _, err := in.Read(renewal); err != nil {
				return
			}
		}
	}()
	<-ctx.Done()
	endAgent(j)
	_, err = j.Heal((*exec.Cmd).Start)
	return err
}

// endAgent makes sure that an agent injects nothing after its journal was read.
func endAgent(j *journal.Journal) {
	if j.Host != journal.ThisHost() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second) // one that hangs in the kernel runs no more code
	defer cancel()
	_ = cluster.Await(ctx, time.Millisecond, func(context.Context) error {
		if j.Agent.Signal(syscall.SIGKILL) == nil {
			return cluster.ErrRunning
		}
		return nil
	})
}
