package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
)

// pollInterval is the time between two queries whether a node has caught up.
const pollInterval = 20 * time.Millisecond

// warmUpWrites precede the first and the last rate. The server postpones indexing for its first few thousand writes, so these are faster.
const warmUpWrites = 10_000

const micro = 1e6 // microseconds in a second

// lackingNamespace has the memories that were written while a node was away.
const lackingNamespace = "lacking"

// catchup is the report of a node that lost its data and then of one that was away.
type catchup struct {
	Wiped   transfer  `json:"wiped"`
	Away    []absence `json:"away"`    // one for each round
	Clients int       `json:"clients"` // that write without a pause before, during and after the catch-up
	Pinned  bool      `json:"pinned"`  // the node had processors of its own
}

// absence is the catch-up of a node while clients write.
type absence struct {
	transfer
	WritesBefore   float64 `json:"writes_per_second_before"`
	WritesMeantime float64 `json:"writes_per_second_during_catchup"`
	WritesAfter    float64 `json:"writes_per_second_after"`
}

// transfer is the number of memories that a node lacked, and the time from its start until it had them.
type transfer struct {
	Rows         int     `json:"rows"`
	Seconds      float64 `json:"seconds"`
	CPUSeconds   float64 `json:"cpu_seconds"`       // of the node
	PeersSeconds float64 `json:"peers_cpu_seconds"` // of the other nodes, with all else that they did
}

func (t transfer) String() string {
	rows := float64(t.Rows)
	return fmt.Sprintf("%d memories in %.1f s (%.0f/s; processor time for each: %.0f µs on the node, %.0f µs on the others)",
		t.Rows, t.Seconds, rows/t.Seconds, micro*t.CPUSeconds/rows, micro*t.PeersSeconds/rows)
}

// measureCatchup stops one of three nodes while clients write, and measures how long it needs to catch up: first
// without its data and without other load, then, in another cluster, with its data and a steady load.
func measureCatchup(ctx context.Context, dir string, o options) (report, error) {
	r := catchup{Clients: o.clients, Pinned: o.pin}
	var err error
	if o.pin {
		if o.reserved, err = reserveProcessors(ctx); err != nil {
			return nil, err
		}
	}
	err = withLaggingNode(ctx, dir, o, func(c *memoryCluster, lacking backlog) (err error) {
		away := c.nodes[2]
		if err := errors.Join(os.RemoveAll(away.dir), os.Mkdir(away.dir, 0o700)); err != nil {
			return err
		}
		r.Wiped, err = c.rejoin(ctx, away, lacking)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("node without data: %w", err)
	}
	fmt.Fprintf(os.Stderr, "a node without data received %v\n", r.Wiped)
	r.Away = make([]absence, o.rounds)
	for i := range r.Away {
		err = withLaggingNode(ctx, dir, o, func(c *memoryCluster, lacking backlog) error { return r.Away[i].measure(ctx, c, lacking, o) })
		if err != nil {
			return nil, fmt.Errorf("node that was away: %w", err)
		}
		fmt.Fprintf(os.Stderr, "round %d: a node that was away received %v\n", i+1, r.Away[i].transfer)
	}
	return r, nil
}

// measure has a node return while clients write without a pause. They write before and afterwards, too.
func (a *absence) measure(ctx context.Context, c *memoryCluster, lacking backlog, o options) error {
	docs := &documents{namespace: "meantime"}
	err := c.withSteadyLoad(ctx, docs, o, func(load *backgroundLoad) (err error) {
		if a.WritesBefore, err = load.measureRate(ctx, o.duration); err != nil {
			return err
		}
		rate := load.startRate()
		if a.transfer, err = c.rejoin(ctx, c.nodes[2], lacking); err != nil {
			return fmt.Errorf("with %.0f writes/s meanwhile and %.0f before: %w", rate(), a.WritesBefore, err)
		}
		a.WritesMeantime = rate()
		return nil
	})
	if err != nil {
		return err
	}
	return c.withSteadyLoad(ctx, docs, o, func(load *backgroundLoad) (err error) {
		a.WritesAfter, err = load.measureRate(ctx, o.duration)
		return err
	})
}

// withSteadyLoad calls a function while clients write. Before, the nodes finish indexing, because that would lower only some of the rates.
func (c *memoryCluster) withSteadyLoad(ctx context.Context, docs *documents, o options, do func(*backgroundLoad) error) error {
	if err := settle(ctx, time.Minute, &candidate{space: c.space}); err != nil {
		return err
	}
	load, err := startLoad(ctx, c.nodes[0].dial, docs, o.clients)
	if err != nil {
		return err
	}
	defer load.stop()
	if err := load.waitFor(ctx, min(warmUpWrites, o.rows*o.clients)); err != nil {
		return err
	}
	return do(load)
}

// backlog describes the memories that a node lacks.
type backlog struct {
	rows   int
	newest string // title
}

// withLaggingNode calls a function with a cluster whose last node is stopped and lacks memories.
func withLaggingNode(ctx context.Context, dir string, o options, do func(*memoryCluster, backlog) error) (err error) {
	space, err := newWorkspace(dir, memoryServer)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, space.close()) }()
	c, err := newMemoryCluster(space, o.server, ownPort)
	if err != nil {
		return err
	}
	c.nodes[2].processors = o.reserved
	if err := c.start(ctx, c.nodes...); err != nil {
		return err
	}
	c.nodes[2].process.kill()
	if err := writeWhileAway(ctx, c.nodes[0], o); err != nil {
		return err
	}
	var lacking backlog
	if lacking.rows, err = c.nodes[0].count(ctx, lackingNamespace); err != nil {
		return err
	}
	if lacking.newest, err = c.nodes[0].newest(ctx, lackingNamespace); err != nil {
		return err
	}
	return do(c, lacking)
}

// writeWhileAway writes the memories that a stopped node will lack.
func writeWhileAway(ctx context.Context, primary *memoryNode, o options) error {
	fmt.Fprintf(os.Stderr, "writing %d memories while a node is away\n", o.rows)
	load, err := startLoad(ctx, primary.dial, &documents{namespace: lackingNamespace}, fullLoadClients)
	if err != nil {
		return err
	}
	defer load.stop()
	return load.waitFor(ctx, o.rows)
}

// rejoin starts a node and waits until it has the memories that it lacked. It counts them only after
// the newest one has arrived, because that costs the node time.
func (c *memoryCluster) rejoin(ctx context.Context, node *memoryNode, lacking backlog) (_ transfer, err error) {
	start, before := time.Now(), c.cpuSeconds()
	asked := start
	if err := c.start(ctx, node); err != nil {
		return transfer{}, err
	}
	for found := ""; err == nil && found != lacking.newest && time.Since(start) < time.Minute; err = sleep(ctx, pollInterval) {
		found, _ = node.newest(ctx, lackingNamespace) // the node may be busy
		if time.Since(asked) > time.Second {          // a write that its client gave up may have ended late
			asked = time.Now()
			if lacking.newest, err = c.nodes[0].newest(ctx, lackingNamespace); err != nil {
				return transfer{}, err
			}
		}
	}
	if err != nil {
		return transfer{}, err
	}
	err = waitForCount(ctx, lacking.rows, pollInterval, func() (int, error) { return node.count(ctx, lackingNamespace) })
	seconds, own := time.Since(start).Seconds(), node.process.cpuSeconds()
	return transfer{lacking.rows, seconds, own, c.cpuSeconds() - own - before}, err
}

func (r catchup) print(w io.Writer) error {
	var text strings.Builder
	fmt.Fprintf(&text, "A node without data received %v.\n\nA node that was away, while %d clients write:\n", r.Wiped, r.Clients)
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "round\tmemories/s\tCPU µs\twrites/s before\tduring\tafter\tduring/before\tduring/after\t")
	var columns [7][]float64
	row := func(name string, value func(column []float64) float64) {
		cells := []any{name}
		for _, column := range columns {
			cells = append(cells, value(column))
		}
		fmt.Fprintf(table, "%s\t%.0f\t%.0f\t%.0f\t%.0f\t%.0f\t%.2f\t%.2f\t\n", cells...)
	}
	for round, a := range r.Away {
		rows := float64(a.Rows)
		for i, value := range [...]float64{
			rows / a.Seconds, micro * a.CPUSeconds / rows, a.WritesBefore, a.WritesMeantime, a.WritesAfter,
			a.WritesMeantime / a.WritesBefore, a.WritesMeantime / a.WritesAfter,
		} {
			columns[i] = append(columns[i], value)
		}
		row(strconv.Itoa(round+1), func(column []float64) float64 { return column[round] })
	}
	row("median", median)
	_ = table.Flush() // it writes to memory
	_, err := io.WriteString(w, text.String())
	return err
}
