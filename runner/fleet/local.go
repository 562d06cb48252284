package fleet

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"chaosctl/cluster"
	"chaosctl/cluster/process/child"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/event"
)

// ServerProgram is the name of the child process with the embedded server. Its task is a ServerTask, and it answers with its port.
const ServerProgram = "engine-child"

const workerProgram = "worker-child"

// ServerTask describes an embedded server on loopback.
type ServerTask struct {
	Dir   string
	Port  int // 0 for a free one
	Token string
}

// workerTask describes a local worker. It travels on stdin, where no other user can read the secrets.
type workerTask struct {
	Engine  Endpoint
	Options WorkerOptions
}

// WorkerProgram returns the child process of a local worker. It ends with its coordinator.
func WorkerProgram() cluster.Program {
	return child.Task(workerProgram, func(ctx context.Context, t workerTask, _ *child.Parent) error {
		conn, err := Connect(ctx, t.Engine)
		if err != nil {
			return err
		}
		defer conn.Close()
		return Work(ctx, conn, t.Options)
	})
}

// stateDir is the folder in a campaign's folder with the embedded server and the local workers. Only its owner can open it.
const stateDir = ".engine"

// urlFile has the address and the secret of the embedded server.
const urlFile = "url"

// RemoveState removes what the engine and the workers of a killed campaign left in its folder.
func RemoveState(campaignDir string) error { return os.RemoveAll(filepath.Join(campaignDir, stateDir)) }

// FindEmbedded returns the embedded servers of a campaign's folder, or of all campaigns in an output folder. They may have ended.
func FindEmbedded(dir string) (found []Endpoint) {
	dirs := []string{dir}
	entries, _ := os.ReadDir(dir) // a missing folder has no campaigns
	for _, e := range entries {
		dirs = append(dirs, filepath.Join(dir, e.Name()))
	}
	for _, dir := range dirs {
		text, _ := os.ReadFile(filepath.Join(dir, stateDir, urlFile))
		if e, err := embeddedEndpoint(string(text)); err == nil && !e.IsRemote {
			found = append(found, e)
		}
	}
	return found
}

func embeddedEndpoint(url string) (Endpoint, error) {
	return Access{URL: url}.Resolve(func(string) string { return "" })
}

// localProcesses are the children of a coordinator. One that dies is started again.
type localProcesses struct {
	dir             string
	notice          func(format string, args ...any)
	workers, server group
}

// group is a set of processes that end together.
type group struct {
	stop    chan struct{}
	running sync.WaitGroup
}

func newLocalProcesses(campaignDir string, notice func(string, ...any)) (*localProcesses, error) {
	l := &localProcesses{dir: filepath.Join(campaignDir, stateDir), notice: notice}
	l.workers.stop, l.server.stop = make(chan struct{}), make(chan struct{})
	return l, os.MkdirAll(l.dir, 0o700)
}

func (l *localProcesses) startServer(ctx context.Context, executable string) (Endpoint, error) {
	task := ServerTask{Dir: l.dir, Token: rand.Text()}
	token, ports, failed := task.Token, make(chan int, 1), make(chan error, 1)
	l.server.running.Go(func() {
		l.supervise(&l.server, "the embedded engine", func(ctx context.Context) (bool, error) {
			err := l.server.run(ctx, executable, ServerProgram, task, func(e event.Event) {
				if task.Port == 0 && json.Unmarshal(e.Step, &task.Port) == nil { // a later start takes the same port
					ports <- task.Port
				}
			})
			if task.Port == 0 {
				failed <- err
			}
			return task.Port != 0, err
		})
	})
	var port int
	select {
	case port = <-ports:
	case err := <-failed:
		return Endpoint{}, fmt.Errorf("start the embedded engine of %s: %w", executable, err)
	case <-ctx.Done():
		return Endpoint{}, ctx.Err()
	}
	address := (&url.URL{Scheme: "nats", User: url.User(token), Host: "127.0.0.1:" + strconv.Itoa(port)}).String()
	if err := os.WriteFile(filepath.Join(l.dir, urlFile), []byte(address+"\n"), 0o600); err != nil {
		return Endpoint{}, err
	}
	return embeddedEndpoint(address)
}

func (l *localProcesses) startWorkers(e Endpoint, executable string, n int, o WorkerOptions) {
	o.Dir = l.dir
	task := workerTask{e, o}
	for range n {
		l.workers.running.Go(func() {
			l.supervise(&l.workers, "a local worker", func(ctx context.Context) (bool, error) {
				return true, l.workers.run(ctx, executable, workerProgram, task, func(event.Event) {})
			})
		})
	}
}

// run returns why a child has ended.
func (g *group) run(ctx context.Context, executable, program string, task any, handle func(event.Event)) error {
	running, err := child.Start(ctx, child.Options{Executable: executable, Program: program, Stop: g.stop}, task)
	if err == nil {
		err = running.Events(handle)
	}
	return cmp.Or(err, errors.New("exit status 0"))
}

// supervise runs a child again and again, until its group is stopped.
func (l *localProcesses) supervise(g *group, name string, run func(context.Context) (again bool, err error)) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	wait.AfterFunc(ctx, g.stop, func() { // a child that hangs must not keep the coordinator
		wait.Sleep(ctx, redeliverAfter)
		cancel()
	})
	for reported := ""; ; {
		again, err := run(ctx)
		if !again {
			return
		}
		if wait.Within(g.stop, retryDelay) {
			return
		}
		if err.Error() != reported {
			reported = err.Error()
			l.notice("%s has ended, and starts again: %v", name, err)
		}
	}
}

func (l *localProcesses) close() error {
	if l == nil {
		return nil
	}
	for _, g := range []*group{&l.workers, &l.server} {
		close(g.stop)
		g.running.Wait()
	}
	return os.RemoveAll(l.dir)
}
