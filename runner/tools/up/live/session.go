package live

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/cycle"
	"chaosctl/runner/injection"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/callers"
)

// maxGroups bounds the faults that were started and not healed.
const maxGroups = 10_000

// Config describes the clusters of a session.
type Config struct {
	Blueprint injection.Blueprint // without nodes and folders
	Catalog   *Catalog
	Settings  cycle.Settings
	Dir       string   // gets a folder for each cluster
	Logs      string   // keeps the logs of the nodes; may be empty
	Loopback  []string // by node; nil if the nodes are on the network of the host
	Redactor  *secret.Redactor

	Callers     *callers.Registry // may be nil
	IsOutside   bool              // the tests run outside the sandbox: they use Loopback, and their pids mean nothing here
	IsSaved     bool              // the API has a route for Restore, which only chaosctl itself calls
	UpdatePorts func()            // precedes each response, so that the test finds the ports of the nodes as they are; may be nil
}

// Session runs one cluster after the other at the same addresses. It is safe for concurrent use.
type Session struct {
	config     Config
	wasReached atomic.Bool
	newest     atomic.Pointer[deployment] // also during a reset

	mu       sync.Mutex  // held during a reset; guards the fields below, and the refusals of the catalog
	current  *deployment // nil after a failed start
	clusters int
	started  int
	groups   map[string]*group // by their ids
	healed   map[string]*group // by the last healAll, whose evidence a test may still ask for
	refusals []string          // the notes of the clusters that have ended
	hadFault bool              // since the end of the last test
}

// NewSession returns a session whose first Reset starts the nodes.
func NewSession(c Config) *Session { return &Session{config: c, groups: map[string]*group{}} }

// Reset ends the faults and the nodes, and starts a cluster on empty data. It does so also if it returns a crash of the old one.
func (s *Session) Reset(ctx context.Context) (api.Cluster, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	unreported, err := s.closeCurrent(ctx)
	if err := errors.Join(err, context.Cause(ctx)); err != nil {
		return api.Cluster{}, err
	}
	s.clusters++
	s.current, err = deploy(ctx, s.config, filepath.Join(s.config.Dir, fmt.Sprint("cluster-", s.clusters)))
	s.newest.Store(s.current)
	if err := errors.Join(err, unreported); err != nil {
		return api.Cluster{}, err
	}
	return s.current.describe(ctx), nil
}

// Close ends the faults and the nodes. It also returns the problems of the service that no response has reported.
func (s *Session) Close(ctx context.Context) (unreported, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	unreported, err = s.closeCurrent(ctx)
	return errors.Join(unreported, s.unhealedMisses()), err
}

// CheckReached follows the command. It returns ErrNeverReached if no response has done so, also for faults that were not healed.
func (s *Session) CheckReached(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.groups {
		s.hadFault = s.hadFault || !g.isShared
	}
	return s.checkReached(ctx)
}

func (s *Session) closeCurrent(ctx context.Context) (unreported, err error) {
	d := s.current
	if d == nil {
		return nil, nil
	}
	s.current = nil
	d.endFaults()
	unreported = d.unreported()
	s.refusals = each.AppendNew(s.refusals, cluster.RefusalsOf(s.Server()).Notes()...)
	return unreported, d.close(ctx)
}

// Refusals follows Close. It returns a note for each server or file that was refused to the nodes of any cluster. Those of a failed start
// are in its error.
func (s *Session) Refusals() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refusals
}

// Server returns the adapter of the nodes.
func (s *Session) Server() cluster.Server { return s.config.Blueprint.Server }

// IsRunning reports whether a node has a process. It does not wait for a reset.
func (s *Session) IsRunning(node int) bool {
	d := s.newest.Load()
	return d != nil && d.harness.Cluster.Nodes()[node].Running()
}

func noCluster() error {
	return &api.Error{Code: api.NotReady, Message: "no cluster runs, because the last reset has failed: reset it again"}
}

func (s *Session) deployment() (*deployment, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		return nil, noCluster()
	}
	return s.current, nil
}

func (s *Session) describe(ctx context.Context) (api.Cluster, error) {
	d, err := s.deployment()
	if err != nil {
		return api.Cluster{}, err
	}
	return d.describe(ctx), nil
}

func (s *Session) awaitReady(ctx context.Context) (api.Cluster, error) {
	d, err := s.deployment()
	if err != nil {
		return api.Cluster{}, err
	}
	err = d.keeper.awaitReady(ctx)
	if err == nil {
		d.keeper.endExcuses()
		_, err = d.awaitPrimary(ctx)
	}
	if err := errors.Join(err, d.unreported()); err != nil {
		return api.Cluster{}, err
	}
	return d.describe(ctx), nil
}

// start starts all faults of a text in their order, or none.
func (s *Session) start(ctx context.Context, text string, by starter) (*group, error) {
	g, faults, err := s.prepare(ctx, text)
	if err != nil {
		return nil, err
	}
	g.starter = by
	for _, f := range faults {
		r, err := s.launch(ctx, g, f)
		if err == nil {
			<-r.begun
			_, err = r.result()
		}
		if err != nil {
			g.abort()
			g.await()
			return nil, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.groups[g.id] = g
	return g, nil
}

func (s *Session) prepare(ctx context.Context, text string) (*group, []timedFault, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	faults, err := s.config.Catalog.parse(text)
	switch {
	case is[*fault.UnsupportedError](err):
		return nil, nil, err
	case err != nil:
		return nil, nil, badRequest("%v", err)
	case s.current == nil:
		return nil, nil, noCluster()
	case len(s.groups) >= maxGroups:
		return nil, nil, badRequest("%d faults were started and not healed, which is the limit", maxGroups)
	}
	for i, f := range faults {
		if err := s.config.Catalog.check(ctx, f.Fault); err != nil {
			return nil, nil, err
		}
		faults[i].Fault, err = s.current.harness.PrepareRunning(ctx, f.Fault)
		if err != nil {
			return nil, nil, err
		}
	}
	s.started++
	random := rand.New(rand.NewPCG(uint64(s.config.Settings.Seed), uint64(s.started)))
	return &group{id: strconv.Itoa(s.started), number: s.started, deployment: s.current, random: random, healNow: make(chan struct{})}, faults, nil
}

func (s *Session) launch(ctx context.Context, g *group, f timedFault) (*run, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != g.deployment {
		return nil, &fault.NoTargetError{Fault: f.Spec.Name, Reason: "the cluster was reset meanwhile"}
	}
	return g.add(ctx, f), nil
}
