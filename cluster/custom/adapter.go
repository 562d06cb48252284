package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"chaosctl/cluster"
	"chaosctl/cluster/custom/internal/client"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/sys/container"
)

const (
	readyInterval = 20 * time.Millisecond
	// askTimeout bounds a question to one node, which may be cut off.
	askTimeout = time.Second
)

// adapter implements cluster.System. It is safe for concurrent use.
type adapter struct {
	service *Definition
	timeout time.Duration // for the answer to a change
	client  *httpclient.Client
	program *client.Client // the persistent client of the current cluster; nil without one
	ledger  *ledger
	// progress gets what the start of a node waits for. It may be nil.
	progress func(string)
	// readKey reads one key, for services that cannot list their keys.
	readKey func(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error)
	// largeList has an element while a list of more than largeList bytes is read.
	largeList chan struct{}
	writes    atomic.Int64       // that were sent
	jobs      singleflight.Group // of a Compose file, by their folders

	mu      sync.Mutex                // guards the fields below
	written map[string]map[string]int // by namespace, the keys and their order, for services that cannot list their keys
}

// readingAdapter is an adapter for a service that can read one key.
type readingAdapter struct{ *adapter }

var _ cluster.RowReader = readingAdapter{}

// Open returns an adapter for the service. The timeout limits the wait for the answer to a change.
func (d *Definition) Open(timeout time.Duration) cluster.System {
	return d.newAdapter(timeout).system()
}

func (d *Definition) newAdapter(timeout time.Duration) *adapter {
	a := &adapter{service: d, timeout: timeout, client: httpclient.New(), written: map[string]map[string]int{}, largeList: make(chan struct{}, 1)}
	a.readKey, a.ledger = a.read, d.newLedger()
	return a
}

// system returns the adapter with the methods that the service supports.
func (a *adapter) system() cluster.System {
	switch {
	case a.service.Guarantees.Delivery != "" && a.service.Queue == nil:
		return queueAdapter{&clientAdapter{adapter: a}}
	case a.service.Client != nil:
		return &clientAdapter{adapter: a}
	case a.service.Swap != nil:
		return swappingAdapter{readingAdapter{a}}
	case a.service.Read != nil:
		return readingAdapter{a}
	}
	return a
}

// CloseIdle closes the connections that are not in use.
func (a *adapter) CloseIdle() { a.client.CloseIdle() }

// Command implements cluster.System.
func (a *adapter) Command(n cluster.NodeConfig) *exec.Cmd {
	v := a.service.variables(n)
	node, _ := a.service.node(n.Index)
	var cmd *exec.Cmd
	if node.Image != "" {
		cmd = a.service.containerCommand(container.Node, node.Command, v)
	} else {
		cmd = a.service.nodeCommand(node.Command, v)
	}
	cmd.Err = errors.Join(cmd.Err, writeFiles(v.Dir, node.Files, v))
	cmd.Err = errors.Join(cmd.Err, a.service.setUser(cmd, v))
	return cmd
}

// writeFiles writes files into a folder. It follows no link out of the folder, which the service may have made.
func writeFiles(folder string, files map[string]string, v variables) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	return errors.Join(writeIn(root, files, v), root.Close())
}

func writeIn(root *os.Root, files map[string]string, v variables) error {
	for name, text := range files {
		content, err := expand(text, v)
		if err == nil {
			err = root.MkdirAll(filepath.Dir(name), 0o755)
		}
		if err == nil {
			err = root.WriteFile(name, []byte(content), 0o600)
		}
		if err != nil {
			return fmt.Errorf("node.files: %w", err)
		}
	}
	return nil
}

// ask sends an operation without a key and returns an error unless the answer is ok.
func (a *adapter) ask(ctx context.Context, n cluster.NodeConfig, o *Operation) error {
	answer, err := a.send(ctx, o, a.service.variables(n), nil)
	if err == nil && o.meaning(answer) != done {
		err = answer.problem()
	}
	return err
}

// message returns the beginning of the answer, after what a command has written to stderr.
func (a answer) message() string { return httpclient.Message([]byte(a.stderr + a.text)) }

func (a answer) problem() error {
	return fmt.Errorf("response %d: %s", a.code, cmp.Or(a.message(), "no text"))
}
