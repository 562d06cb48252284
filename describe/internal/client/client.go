package client

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// startTimeout bounds the time until a client's first line.
const startTimeout = 30 * time.Second

//go:embed chaos_client.py
var pythonHelper []byte

var errClosed = errors.New("the client is closed")

// Config describes a client and its cluster.
type Config struct {
	Command   []string
	Dir       string        // in which the command runs
	Addresses []string      // host and port of each node
	WorkDir   string        // gets the Python helper, and client.log with the stderr of the client
	Timeout   time.Duration // for opening a connection, and for the answer to a request
	// Start takes the place of exec.Cmd.Start.
	Start func(*exec.Cmd) error
	// Node returns the node with a number, name or address.
	Node func(name string) (node int, found bool)
}

// Client is a lasting client, which it restarts when necessary. It is safe for concurrent use.
type Client struct {
	config     Config
	file       *os.File
	log        *logFile
	operations []string

	mu      sync.Mutex // guards the fields below
	current *process
	idle    map[int][]connection // by node, the one that was used last at the end
	problem error                // the first mistake of the client
	closed  bool
}

// Start starts a client and waits for its first line.
func Start(ctx context.Context, config Config) (*Client, error) {
	c := &Client{config: config}
	err := os.MkdirAll(c.helperDir(), 0o755)
	if err == nil {
		err = os.WriteFile(filepath.Join(c.helperDir(), "chaos_client.py"), pythonHelper, 0o600)
	}
	if err == nil {
		c.file, err = os.OpenFile(filepath.Join(config.WorkDir, "client.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("start the client: %w", err)
	}
	c.log = &logFile{file: c.file}
	p, err := c.running(ctx)
	if err != nil {
		_ = c.Close() // it has the same reason
		return nil, err
	}
	c.operations = p.operations
	return c, nil
}

func (c *Client) helperDir() string { return filepath.Join(c.config.WorkDir, "client-helper") }

// Offers reports whether the client has an operation.
func (c *Client) Offers(operation string) bool { return slices.Contains(c.operations, operation) }

// Close kills the client with its children. It returns an error if the client broke the protocol or could not be restarted, because
// then the service is not to blame for what clients saw.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	p := c.current
	c.mu.Unlock()
	p.kill(errClosed)
	<-p.ended
	c.mu.Lock()
	defer c.mu.Unlock()
	return errors.Join(c.problem, c.file.Close(), os.RemoveAll(c.helperDir()))
}

// running returns a run that accepts requests.
func (c *Client) running(ctx context.Context) (*process, error) {
	for {
		p, isLive, err := c.latest()
		if err != nil {
			return nil, err
		}
		greeted := p.greeted
		if !isLive {
			greeted = nil // wait until it has ended, so that two runs never overlap
		}
		select {
		case <-greeted:
			return p, nil
		case <-p.ended:
			if !wait.IsClosed(p.greeted) {
				return nil, context.Cause(p.alive)
			}
		case <-ctx.Done():
			return nil, fmt.Errorf("the client is starting: %w", context.Cause(ctx))
		}
	}
}

// latest returns the newest run. It starts one if the former has ended.
func (c *Client) latest() (p *process, isLive bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, false, errClosed
	}
	if c.current == nil || wait.IsClosed(c.current.ended) {
		c.current, c.idle = startProcess(c.command(), c.config, c.log, c.recordEnd), map[int][]connection{}
		go limitStart(c.current)
	}
	return c.current, c.current.alive.Err() == nil, nil
}

func (c *Client) command() *exec.Cmd {
	cmd := exec.Command(c.config.Command[0], c.config.Command[1:]...) //nolint:gosec,noctx // the user's command; process.run kills it
	path := c.helperDir()
	if others := os.Getenv("PYTHONPATH"); others != "" {
		path += string(os.PathListSeparator) + others
	}
	// With a buffer, the helper can still move what the program prints during its imports to stderr.
	cmd.Dir, cmd.Env = c.config.Dir, append(os.Environ(), "PYTHONPATH="+path, "PYTHONUNBUFFERED=")
	return cmd
}

func limitStart(p *process) {
	select {
	case <-p.greeted:
	case <-p.alive.Done():
	case <-time.After(startTimeout):
		p.kill(fmt.Errorf("the client wrote no first line within %v: it must call chaos_client.serve, or flush its stdout", startTimeout))
	}
}

// recordEnd records why the current run ended.
func (c *Client) recordEnd(reason error) {
	if errors.Is(reason, errClosed) {
		return
	}
	c.log.note(reason)
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, isBad := errors.AsType[protocolError](reason); isBad || !wait.IsClosed(c.current.greeted) {
		c.problem = cmp.Or(c.problem, reason)
	}
}

// blame records a mistake of the client and returns it.
func (c *Client) blame(mistake error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.problem == nil {
		c.problem = mistake
		c.log.note(mistake)
	}
	return mistake
}
