package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"chaosctl/cluster/systems/postgres"
)

const memoryServer = "ai-memory"

// system is a store that is measured.
type system struct {
	name        string
	findProgram func() error // returns an error if the system is not installed
	start       func(context.Context, *workspace) (dialer, error)
}

// systems returns the memory server and its peers.
func systems(o options) []system {
	inPath := func(program string) func() error {
		return func() error { _, err := exec.LookPath(program); return err }
	}
	memory := func(binary string) func(context.Context, *workspace) (dialer, error) {
		return func(ctx context.Context, space *workspace) (dialer, error) {
			return startMemoryServer(ctx, space, binary)
		}
	}
	withStandbys := func(standbys int) func(context.Context, *workspace) (dialer, error) {
		return func(ctx context.Context, space *workspace) (dialer, error) {
			return startPostgres(ctx, space, standbys)
		}
	}
	hasPostgres := func() error { _, err := postgres.Find("initdb"); return err }
	all := []system{
		{memoryServer, inPath(o.server), memory(o.server)},
		{"etcd", inPath("etcd"), startEtcd},
		{"redis", inPath("redis-server"), startRedis},
		{"postgres", hasPostgres, withStandbys(0)},
		{"postgres-quorum", hasPostgres, withStandbys(clusterSize - 1)},
	}
	if o.baseline != "" {
		all = append(all, system{"baseline", inPath(o.baseline), memory(o.baseline)})
	}
	return all
}

// selectSystems returns the memory server and the named peers that are installed. No names select all peers.
func selectSystems(all []system, only string) ([]system, error) {
	var names []string
	if only != "" {
		names = strings.Split(only, ",")
	}
	for _, name := range names {
		if !slices.ContainsFunc(all, func(s system) bool { return s.name == name }) {
			return nil, fmt.Errorf("unknown system %q in --only", name)
		}
	}
	var selected []system
	for _, s := range all {
		if s.name != memoryServer && names != nil && !slices.Contains(names, s.name) {
			continue
		}
		if err := s.findProgram(); err != nil {
			if s.name == memoryServer {
				return nil, err
			}
			fmt.Fprintf(os.Stderr, "%s is not measured: %v\n", s.name, err)
			continue
		}
		selected = append(selected, s)
	}
	return selected, nil
}

// measurement is the result of one system in one round.
type measurement struct {
	Round        int      `json:"round"`
	System       string   `json:"system"`
	Writes       []result `json:"writes"`
	RecallIdle   *result  `json:"recall_idle,omitempty"`
	RecallLoaded *result  `json:"recall_under_writes,omitempty"`
}

// comparison is the report of all rounds.
type comparison struct {
	Started      time.Time     `json:"started"`
	Rounds       int           `json:"rounds"`
	Seconds      float64       `json:"seconds"`
	Measurements []measurement `json:"measurements"`
	Ratios       []ratio       `json:"ratios"`
}

// compareWrites measures all systems in each round.
func compareWrites(ctx context.Context, dir string, o options) (report, error) {
	selected, err := selectSystems(systems(o), o.only)
	if err != nil {
		return nil, err
	}
	c := comparison{Started: time.Now(), Rounds: o.rounds, Seconds: o.duration.Seconds()}
	for number := 1; number <= o.rounds; number++ {
		measured, err := measureRound(ctx, dir, selected, o.duration)
		if err != nil {
			return nil, err
		}
		for _, m := range measured {
			m.Round = number
			c.Measurements = append(c.Measurements, m)
			fmt.Fprintf(os.Stderr, "round %d of %d: %s\n", number, o.rounds, m)
		}
	}
	if !slices.ContainsFunc(c.Measurements, func(m measurement) bool { return m.System == memoryServer }) {
		return nil, errors.New("the memory server was not measured in any round")
	}
	c.Ratios = ratios(c.Measurements)
	return c, nil
}

// String returns the writes per second, for the progress output.
func (m measurement) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s:", m.System)
	for _, w := range m.Writes {
		fmt.Fprintf(&b, " %.0f", w.PerSecond)
		if w.Failed > 0 {
			fmt.Fprintf(&b, " (%d failed)", w.Failed)
		}
	}
	return b.String() + " writes/s"
}

func (c comparison) print(w io.Writer) error {
	fmt.Fprintf(w, "\nMedians of %d rounds, %g s for each number of clients, started %s\n\n", c.Rounds, c.Seconds, c.Started.Format(time.DateTime))
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "system\tclients\tper second\tp50 ms\tp99 ms\tCPU µs\tfailed\t")
	for _, name := range c.systems() {
		for i, w := range c.Measurements[0].Writes {
			printMedians(table, fmt.Sprintf("%s\t%d", name, w.Clients), c.results(name, func(m measurement) *result { return &m.Writes[i] }))
		}
	}
	printMedians(table, "recall\tidle", c.results(memoryServer, func(m measurement) *result { return m.RecallIdle }))
	printMedians(table, fmt.Sprintf("recall\t%d writers", fullLoadClients),
		c.results(memoryServer, func(m measurement) *result { return m.RecallLoaded }))
	fmt.Fprintln(table)
	if err := table.Flush(); err != nil {
		return err
	}
	return printRatios(w, c.Ratios)
}

// systems returns the names of the measured systems in alphabetical order.
func (c comparison) systems() []string {
	var names []string
	for _, m := range c.Measurements {
		names = append(names, m.System)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// results returns a value of each round of a system.
func (c comparison) results(system string, value func(measurement) *result) []result {
	var all []result
	for _, m := range c.Measurements {
		if m.System == system {
			all = append(all, *value(m))
		}
	}
	return all
}

func printMedians(w io.Writer, name string, rounds []result) {
	medianOf := func(value func(result) float64) float64 {
		var values []float64
		for _, r := range rounds {
			values = append(values, value(r))
		}
		return median(values)
	}
	fmt.Fprintf(w, "%s\t%.0f\t%.2f\t%.2f\t%.0f\t%.0f\t\n", name,
		medianOf(func(r result) float64 { return r.PerSecond }),
		medianOf(func(r result) float64 { return r.P50MS }),
		medianOf(func(r result) float64 { return r.P99MS }),
		medianOf(func(r result) float64 { return r.CPUMicros }),
		medianOf(func(r result) float64 { return float64(r.Failed) }))
}
