// Package adapter is the adapter for PostgreSQL with streaming replication, in which a standby takes over from a lost primary.
package adapter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/systems/postgres/member"
	"chaosctl/internal/files/filetree"
)

// MemberCommand is the hidden command of this executable that calls ServeMember.
const MemberCommand = "postgres-member"

const readyInterval = 10 * time.Millisecond

// Options are the settings of an Adapter.
type Options struct {
	Program     string        // postgres
	Template    string        // a folder for the data with which nodes start, which the adapter creates
	Timeout     time.Duration // for the answer to a change
	Synchronous bool          // a write is acknowledged when as many nodes as the quorum have it on disk
	Isolation   string        // of transactions, such as repeatable-read; empty for serializable
}

// Adapter implements cluster.RowReader. It is safe for concurrent use.
type Adapter struct {
	options     Options
	maxWAL      string
	status      *http.Client
	connections connections

	template sync.Mutex // is held while the template is created
}

var _ cluster.RowReader = (*Adapter)(nil)

// New returns an adapter.
func New(o Options) *Adapter {
	return &Adapter{options: o, status: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
}

// CloseIdle closes the connections that are not in use.
func (a *Adapter) CloseIdle() { a.connections.closeAll() }

// ServeMember runs a node that Command describes.
func ServeMember(ctx context.Context, description string) error {
	var c member.Config
	if err := json.Unmarshal([]byte(description), &c); err != nil {
		return fmt.Errorf("read the description of the member: %w", err)
	}
	return member.Serve(ctx, c)
}

// Command implements cluster.System. A node gets the data of the template only once: if it loses them, it copies those of the primary.
func (a *Adapter) Command(n cluster.NodeConfig) *exec.Cmd {
	config := member.Config{Index: n.Index, Addresses: n.Addresses, Dir: n.Dir, MaxWAL: a.maxWAL}
	if a.options.Synchronous {
		config.Synchronous = n.Quorum - 1
	}
	description, err := json.Marshal(config)
	executable, executableErr := os.Executable()
	cmd := exec.Command(executable, MemberCommand, string(description))
	cmd.Env = []string{"PATH=" + a.programs() + ":" + os.Getenv("PATH"), "HOME=" + n.Dir, "TMPDIR=" + n.Dir}
	cmd.Err = errors.Join(err, executableErr, a.fill(n))
	return cmd
}

// programs returns the folder with the programs of the selected version.
func (a *Adapter) programs() string {
	program, err := filepath.EvalSymlinks(a.options.Program)
	if err != nil {
		program = a.options.Program
	}
	return filepath.Dir(program)
}

// fill copies the template to a node that starts for the first time.
func (a *Adapter) fill(n cluster.NodeConfig) error {
	if n.HasRun {
		return nil
	}
	a.template.Lock()
	defer a.template.Unlock()
	if _, err := os.Stat(a.options.Template); err != nil {
		if err := createTemplate(a.options.Template, a.programs()); err != nil {
			return fmt.Errorf("create an empty database: %w", errors.Join(err, os.RemoveAll(a.options.Template)))
		}
	}
	if err := filetree.Copy(context.Background(), filepath.Join(a.options.Template, "data"), filepath.Join(n.Dir, "data")); err != nil {
		return err
	}
	return syncFileSystem(n.Dir)
}

func syncFileSystem(dir string) error {
	folder, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(folder.Fd())), folder.Close())
}

// Ready implements cluster.System. A standby is ready when it receives the log of the primary.
func (a *Adapter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	a.connections.close(n.Address()) // to an earlier server of the node
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		status, err := member.Ask(ctx, a.status, n.Address())
		switch {
		case err != nil:
			return fmt.Errorf("ask for the state of the member: %w", err)
		case !status.Ready:
			return errors.New("the member is neither a primary nor connected to one")
		}
		return nil
	})
}

// Leader implements cluster.System. It returns the primary that was elected last.
func (a *Adapter) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	type answer struct {
		node   int
		status member.Status
		err    error
	}
	answers := make(chan answer)
	for _, n := range nodes {
		go func() {
			status, err := member.Ask(ctx, a.status, n.Address())
			answers <- answer{n.Index, status, err}
		}()
	}
	leader, term, err := cluster.AnyNode, 0, error(nil)
	for range nodes {
		given := <-answers
		err = errors.Join(err, given.err)
		if given.status.Primary && given.status.Term > term {
			leader, term = given.node, given.status.Term
		}
	}
	if leader == cluster.AnyNode {
		return leader, fmt.Errorf("no member is the primary: %w", errors.Join(errors.New("they may be electing one"), err))
	}
	return leader, nil
}
