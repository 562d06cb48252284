// Command drawnservice is a small service whose shape is drawn from a seed: a store, a queue or a tiered application, with at most one
// defect of availability and any number of harmless habits. It keeps its promises about data, but its
// description may be unable to show that.
//
// Each node records what it would have refused, and when. The tests run chaosctl on the service, and compare the result with these
// records. The service imports nothing of chaosctl, so that the two share no mistake.
package main

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"
)

// settings are the flags of one node.
type settings struct {
	seed    int
	number  int
	hosts   []string // of all nodes, by number
	data    string
	records string
}

const port = ":8080"

func main() {
	var s settings
	flag.IntVar(&s.seed, "seed", 1, "draw the shape from this seed")
	flag.IntVar(&s.number, "node", 0, "run the node with this number")
	flag.StringVar(&s.data, "data", ".", "store rows in this folder")
	flag.StringVar(&s.records, "records", ".", "write the node's record to this folder, which no fault may touch")
	hosts := flag.String("hosts", "127.0.0.1", "find the nodes at these comma-separated IP addresses")
	flag.Parse()
	s.hosts = strings.Split(*hosts, ",")
	check(run(context.Background(), s))
}

func run(ctx context.Context, s settings) error {
	n, err := openNode(s)
	if err != nil {
		return err
	}
	n.sample()
	go repeat(ctx, n.sample)
	for _, other := range n.members.others {
		go repeat(ctx, func() { other.heartbeat(ctx, n.table) })
	}
	if n.role == worker {
		go repeat(ctx, func() { work(ctx, n) })
	}
	wait(ctx, n.startDelay())
	return http.ListenAndServe(s.hosts[s.number]+port, n)
}

// check ends the node at an error, such as one of its disk, after which its data or its record would be wrong.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "drawnservice:", err)
		os.Exit(1)
	}
}

func repeat(ctx context.Context, step func()) {
	for ctx.Err() == nil {
		step()
		wait(ctx, tick)
	}
}

func wait(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
