// Package member runs a PostgreSQL server as a member of a replicated cluster. The members elect a new primary when most of them
// have lost the old one: the standby whose log reaches furthest. So a write that most members have on disk survives each election.
package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/google/renameio/v2"
)

const (
	stepInterval = 100 * time.Millisecond
	// patience is how long a member does without a primary before it takes part in an election.
	patience = time.Second
	// copyAfter is how long a standby may fail to replicate from a primary before it copies all data.
	copyAfter   = 5 * time.Second
	voteTimeout = 2 * time.Second
)

// Config describes a member.
type Config struct {
	Index       int      `json:"index"`
	Addresses   []string `json:"addresses"`             // of all members
	Dir         string   `json:"dir"`                   // with the folder data, if it is not empty
	Synchronous int      `json:"synchronous,omitempty"` // standbys that must have a write on disk before it is acknowledged
	MaxWAL      string   `json:"max_wal,omitempty"`     // max_wal_size; empty for the default
}

type member struct {
	Config
	client *http.Client
	server *server
	turn   chan struct{} // a lock that can time out: whoever takes its value may change the server or vote

	following   string    // the address of the primary
	challenged  time.Time // since when a primary knows that others have had a later election; zero if they have not
	replicating time.Time // when the standby last received the log of its primary

	mu       sync.Mutex // guards the fields below
	status   Status
	lastSeen time.Time // when there was a primary; zero if there was none since the start
	started  time.Time
}

// Serve runs the member until ctx ends. Its server ends with it.
func Serve(ctx context.Context, c Config) error {
	m := &member{
		Config: c, client: &http.Client{Transport: &http.Transport{}}, turn: make(chan struct{}, 1), started: time.Now(),
		server: &server{dir: c.Dir, address: c.Addresses[c.Index], synchronous: c.Synchronous, maxWAL: cmp.Or(c.MaxWAL, "1GB")},
	}
	defer m.client.CloseIdleConnections()
	defer m.server.stop()
	if err := m.open(ctx); err != nil {
		return err
	}
	var listen net.ListenConfig
	listener, err := listen.Listen(ctx, "tcp", net.JoinHostPort(m.server.address, managerPort))
	if err != nil {
		return err
	}
	manager := &http.Server{Handler: m.routes(), ReadHeaderTimeout: peerTimeout}
	defer manager.Close() //nolint:errcheck // the process ends
	go func() { _ = manager.Serve(listener) }()
	m.turn <- struct{}{}
	ticks := time.Tick(stepInterval)
	for {
		<-m.turn
		err := m.step(ctx)
		ended := m.server.ended()
		m.turn <- struct{}{}
		if err != nil {
			fmt.Fprintf(os.Stderr, "member %d: %v\n", m.Index, err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ended:
			return errors.New("the PostgreSQL server has ended")
		case <-ticks:
		}
	}
}

// open reads the member's state and starts its server.
func (m *member) open(ctx context.Context) error {
	text, err := os.ReadFile(m.stateFile())
	if err == nil {
		err = json.Unmarshal(text, &m.status)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("read the state of the member: %w", err)
	}
	m.status = Status{Term: m.status.Term, Reigns: m.status.Reigns}
	if _, err := os.Stat(m.server.dataDir()); err == nil { // otherwise it copies the data of the primary
		m.status.HasData = true
		return m.server.start(ctx)
	}
	return nil
}

func (m *member) stateFile() string { return filepath.Join(m.Dir, "member.json") }

// save changes the status and stores it before others can see it.
func (m *member) save(change func(*Status)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	next := m.status
	change(&next)
	text, err := json.Marshal(next)
	if err != nil {
		return err
	}
	if err := writeSynced(m.stateFile(), text); err != nil {
		return fmt.Errorf("store the state of the member: %w", err)
	}
	m.status = next
	return nil
}

// writeSynced replaces a file. It is complete even after a power cut.
func writeSynced(path string, content []byte) error {
	if err := renameio.WriteFile(path, content, 0o666, renameio.WithTempDir(filepath.Dir(path))); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func (m *member) currentStatus() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status
}

// observe records what the member has seen in a step.
func (m *member) observe(seesPrimary, ready bool, end position) Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	if seesPrimary {
		m.lastSeen = time.Now()
	}
	m.status.SeesPrimary, m.status.Ready, m.status.End = seesPrimary, ready, end
	return m.status
}
