package describe

import (
	"maps"
	"os/exec"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/login"
)

// clusterState holds the values and sessions of one cluster. It is safe for concurrent use.
type clusterState struct {
	mu        sync.Mutex     // guards the fields below
	values    map[string]any // that setup has saved
	clients   *login.Pool
	postponed map[int]postponedStart // by node
	inits     map[int]initState      // by node
	warmAt    time.Time              // see isWarm; zero before the first response

	confinement cluster.Confinement // nil in a lab without one; it precedes the reset for its cluster
}

// initState is the result of the last init of a node.
type initState uint8

const (
	initLeftNoFiles initState = iota // as a migration does
	initLeftFiles
	initUnfinished
)

// postponedStart is the first start of a node, whose after_start and ready wait for setup.
type postponedStart struct {
	node  cluster.NodeConfig
	run   cluster.RunFunc
	needs []string // the names of values
}

func newClusterState() *clusterState {
	s := &clusterState{}
	s.reset()
	return s
}

func (s *clusterState) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.warmAt = time.Time{}
	s.values = map[string]any{}
	s.clients = login.NewPool()
	s.postponed = map[int]postponedStart{}
	s.inits = map[int]initState{}
}

func (s *clusterState) confineTo(c cluster.Confinement) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.confinement = c
}

func (s *clusterState) currentConfinement() cluster.Confinement {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.confinement
}

// start starts the command of a client.
func (s *clusterState) start(cmd *exec.Cmd) error {
	if c := s.currentConfinement(); c != nil {
		return c.Start(cmd)
	}
	return cmd.Start()
}

func (s *clusterState) pool() *login.Pool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.clients
}

func (s *clusterState) save(values map[string]any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(s.values, values)
}

func (s *clusterState) addValues(v expand.Variables) expand.Variables {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.values) == 0 {
		return v
	}
	return v.WithSaved(s.values)
}

// isWarm takes a response to a change, and reports whether the application has started: it has acknowledged an operation, or has
// responded for long enough. Errors then end the warm-up with their message.
func (s *clusterState) isWarm(isAcknowledged bool) bool {
	const longestStart = 10 * time.Second
	s.mu.Lock()
	defer s.mu.Unlock()
	if isAcknowledged {
		s.warmAt = time.Now()
	} else if s.warmAt.IsZero() {
		s.warmAt = time.Now().Add(longestStart)
	}
	return !time.Now().Before(s.warmAt)
}

func (s *clusterState) initOf(node int) initState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inits[node]
}

func (s *clusterState) setInit(node int, state initState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inits[node] = state
}

func (s *clusterState) postpone(start postponedStart) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.postponed[start.node.Index] = start
}

// takeResumable returns the postponed starts whose values exist by now, each only once.
func (s *clusterState) takeResumable() (starts []postponedStart) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for node, start := range s.postponed {
		if !slices.ContainsFunc(start.needs, func(name string) bool { return s.values[name] == nil }) {
			starts = append(starts, start)
			delete(s.postponed, node)
		}
	}
	return starts
}
