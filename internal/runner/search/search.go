// Package search writes the schedules of a campaign that names no fault. It turns the profile of a service into targets, and tries
// each of them, as ALICE (Pillai et al., 2014) and Filibuster (Meiklejohn et al., 2021) do. Other clusters overlap faults at random.
package search

import (
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Settings are stored with a campaign.
type Settings struct {
	Workloads []string `json:"workloads,omitempty"` // to draw from, the most general one first; none for that of the campaign
	Resizes   bool     `json:"resizes,omitempty"`   // some clusters may have LargeCluster nodes
	Heavy     bool     `json:"heavy,omitempty"`     // some cycles may have more clients, and no pauses
	Elastic   bool     `json:"elastic,omitempty"`   // more clusters run while processors are idle
	Gentle    bool     `json:"gentle,omitempty"`    // each cycle has one fault, on one node
	Replayed  []string `json:"replayed,omitempty"`  // the schedules of one cluster, in place of new ones

	// TestsPromises is false for the campaigns of earlier releases, which resume with random schedules alone.
	TestsPromises bool `json:"tests_promises,omitempty"`

	OtherWorkloads []string `json:"other_workloads,omitempty"` // those of the system, which get clusters of their own

	Tactics     []string `json:"tactics,omitempty"`      // those of TacticOffers that the campaign supports
	CrashPoints []string `json:"crash_points,omitempty"` // the faults for cycles with crash points; none if they do not suit

	Without []string `json:"without,omitempty"` // the kinds that the user has left out
	Waived  []string `json:"waived,omitempty"`  // the promises that the search need not test without them
}

const (
	// LargeCluster is the smallest size with two different majorities.
	LargeCluster = 5
	// MaxCycles is the length of the longest-lived clusters.
	MaxCycles = 24
)

// Config is the campaign of a generator.
type Config struct {
	Settings
	Seed uint64
	For  time.Duration

	Nodes, Quorum int
	Roles         history.Roles
	Guarantees    history.Guarantees
	MaxRecovery   time.Duration
	Known         []metrics.KnownFailure

	Kinds  []fault.Kind
	Offers []schedule.Schedule // those of Offers that the campaign supports; at least one
}

// Generator writes schedules. They depend only on its Config, on the remaining time, and on the profiles and failures that it learns.
type Generator struct {
	*state
	opened       int  // clusters of the opening
	hasFunctions bool // a fault has drawn one
	strategies   []*strategy
	promises     *promises
	coverage     *coverage
}

// state is shared by all strategies: the campaign, its faults, and the facts that the cycles have shown.
type state struct {
	settings         Settings
	seed             uint64
	limit, remaining time.Duration
	nodes, quorum    int
	cluster          layout
	roles            history.Roles // nil if all nodes are alike
	maxRecovery      time.Duration

	all          []fault.Kind
	common, deck []*kind

	speed   speed
	targets targetList
}

// New returns a generator.
func New(c Config) *Generator {
	s := newState(c)
	g := &Generator{state: s, promises: &promises{state: s}, coverage: &coverage{state: s}}
	if s.isThorough() {
		g.promises.plan(c.Guarantees)
		g.coverage.plan()
	}
	g.strategies = g.newStrategies()
	return g
}

func newState(c Config) *state {
	s := &state{
		settings: c.Settings, seed: c.Seed, limit: c.For,
		nodes: c.Nodes, quorum: c.Quorum, cluster: layout{c.Roles, c.Nodes}, maxRecovery: c.MaxRecovery,
		all:     c.Kinds,
		speed:   speed{restarts: map[string]time.Duration{}},
		targets: targetList{steps: map[profile.Place]*place{}},
	}
	if slices.ContainsFunc(c.Roles, func(r history.Role) bool { return !r.CanReplace(c.Roles[0]) || r.HoldsData != c.Roles[0].HoldsData }) {
		s.roles = c.Roles
	}
	for _, one := range c.Kinds {
		switch k := newKind(one, c); {
		case len(k.offers) == 0:
		case s.isFrequent(k):
			s.common = append(s.common, k)
		default:
			s.deck = append(s.deck, k)
		}
	}
	shuffle(rand.New(rand.NewPCG(c.Seed, 0)), s.deck)
	return s
}

// isThorough reports whether the search does more than to draw faults at random.
func (s *state) isThorough() bool { return s.settings.TestsPromises && !s.settings.Gentle }

// plainDraft returns a draft with the most general workload.
func (s *state) plainDraft() *draft {
	d := &draft{state: s, Rand: rand.New(rand.NewPCG(s.seed, 1)), size: s.nodes}
	if len(s.settings.Workloads) > 0 {
		d.options.Workload = s.settings.Workloads[0]
	}
	if s.settings.Heavy {
		d.options.Clients = usualClients
	}
	return d
}
