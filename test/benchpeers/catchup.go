package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// pollInterval is the time between two queries whether a node has caught up.
const pollInterval = 20 * time.Millisecond

// warmUpWrites precede the first rate. The server postpones indexing for its first few thousand writes, so these are faster.
const warmUpWrites = 10_000

// lackingNamespace has the memories that were written while a node was away.
const lackingNamespace = "lacking"

// catchup is the report of a node that lost its data and then of one that was away.
type catchup struct {
	Wiped          transfer `json:"wiped"`
	Away           transfer `json:"away"`
	Clients        int      `json:"clients"` // that write without a pause before, during and after the catch-up
	Pinned         bool     `json:"pinned"`  // the node had processors of its own
	WritesBefore   float64  `json:"writes_per_second_before"`
	WritesMeantime float64  `json:"writes_per_second_during_catchup"`
	WritesAfter    float64  `json:"writes_per_second_after"`
}

// transfer is the number of memories that a node lacked, and the time from its start until it had them.
type transfer struct {
	Rows         int     `json:"rows"`
	Seconds      float64 `json:"seconds"`
	CPUSeconds   float64 `json:"cpu_seconds"`       // of the node
	PeersSeconds float64 `json:"peers_cpu_seconds"` // of the other nodes, with all else that they did
}

func (t transfer) String() string {
	const micro = 1e6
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
	err = withLaggingNode(ctx, dir, o, func(c *memoryCluster, lacking backlog) error { return r.measureLoaded(ctx, c, lacking, o) })
	if err != nil {
		return nil, fmt.Errorf("node that was away: %w", err)
	}
	return r, nil
}

// measureLoaded has a node return while the same clients write without a pause before, during and after its catch-up.
func (r *catchup) measureLoaded(ctx context.Context, c *memoryCluster, lacking backlog, o options) error {
	// Otherwise, only the later rates would include the indexing of the backlog.
	if err := settle(ctx, time.Minute, &candidate{space: c.space}); err != nil {
		return err
	}
	load, err := startLoad(ctx, c.nodes[0].dial, &documents{namespace: "meantime"}, o.clients)
	if err != nil {
		return err
	}
	defer load.stop()
	if err := load.waitFor(ctx, min(warmUpWrites, o.rows*o.clients)); err != nil {
		return err
	}
	if r.WritesBefore, err = load.measureRate(ctx, o.duration); err != nil {
		return err
	}
	rate := load.startRate()
	if r.Away, err = c.rejoin(ctx, c.nodes[2], lacking); err != nil {
		return fmt.Errorf("with %.0f writes/s meanwhile and %.0f before: %w", rate(), r.WritesBefore, err)
	}
	r.WritesMeantime = rate()
	r.WritesAfter, err = load.measureRate(ctx, o.duration)
	return err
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
	if err := c.start(ctx, node); err != nil {
		return transfer{}, err
	}
	for found := ""; err == nil && found != lacking.newest && time.Since(start) < time.Minute; err = sleep(ctx, pollInterval) {
		found, _ = node.newest(ctx, lackingNamespace) // the node may be busy
	}
	if err != nil {
		return transfer{}, err
	}
	err = waitForCount(ctx, lacking.rows, pollInterval, func() (int, error) { return node.count(ctx, lackingNamespace) })
	seconds, own := time.Since(start).Seconds(), node.process.cpuSeconds()
	return transfer{lacking.rows, seconds, own, c.cpuSeconds() - own - before}, err
}

func (r catchup) print(w io.Writer) error {
	_, err := fmt.Fprintf(w, `A node without data received %v.
A node that was away received %v while %d clients went on writing.
Writes/s: %.0f before it returned, %.0f while it caught up (ratio %.2f), %.0f afterwards with all nodes (ratio %.2f).
`, r.Wiped, r.Away, r.Clients, r.WritesBefore, r.WritesMeantime, r.WritesMeantime/r.WritesBefore, r.WritesAfter, r.WritesMeantime/r.WritesAfter)
	return err
}
