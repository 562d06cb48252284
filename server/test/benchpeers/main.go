// Command benchpeers compares the memory server with etcd, Redis and PostgreSQL on this machine, and measures how
// fast its nodes catch up. server/docs/benchmarks.md describes what is measured.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

// options are the flags.
type options struct {
	server   string
	baseline string
	rounds   int
	duration time.Duration
	only     string
	rows     int
	clients  int
	pin      bool
	reserved string // with pin: the processors of the node that catches up
	rtt      time.Duration
}

// report is the result of a scenario.
type report interface {
	print(io.Writer) error
}

func main() {
	var o options
	scenario := flag.String("scenario", "writes", "`NAME` of what to measure: writes, catchup, latency or migrate")
	output := flag.String("output", "text", "`FORMAT` of the result: text or json")
	dataDir := flag.String("data-dir", os.TempDir(), "`DIRECTORY` below which the servers store their data")
	flag.StringVar(&o.server, "server", "bin/ai-memory", "`PATH` of the memory server")
	flag.StringVar(&o.baseline, "baseline", "", "`PATH` of another build of the memory server to compare with")
	flag.IntVar(&o.rounds, "rounds", 5, "writes, catchup and migrate: `NUMBER` of rounds; each measures every system")
	seconds := flag.Float64("seconds", 5, "`SECONDS` of each measurement")
	flag.StringVar(&o.only, "only", "", "writes: comma-separated `NAMES` of the peers to compare with; ai-memory alone measures no peer")
	flag.IntVar(&o.rows, "rows", 100_000, "catchup: `NUMBER` of memories that a node lacks; migrate: of those that are copied")
	flag.BoolVar(&o.pin, "pin", false, "catchup: give the node that catches up a third of the processors, and all others the rest")
	flag.IntVar(&o.clients, "clients", 8, "catchup: `NUMBER` of clients that write while a node catches up")
	flag.DurationVar(&o.rtt, "rtt", 150*time.Millisecond, "latency: round-trip `TIME` between nodes")
	flag.Parse()
	o.duration = time.Duration(*seconds * float64(time.Second))

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := run(ctx, *scenario, *output, *dataDir, o)
	interrupted := ctx.Err() != nil
	stop()
	switch {
	case interrupted:
		os.Exit(130)
	case err != nil:
		fmt.Fprintln(os.Stderr, "benchpeers:", err)
		os.Exit(1)
	}
}

// scenarios returns the measurements by name. Each gets a directory for the data of its servers.
func scenarios() map[string]func(ctx context.Context, dir string, o options) (report, error) {
	return map[string]func(context.Context, string, options) (report, error){
		"writes":  compareWrites,
		"catchup": measureCatchup,
		"latency": measureLatency,
		"migrate": measureMigration,
	}
}

func run(ctx context.Context, scenario, output, dataDir string, o options) (err error) {
	measure := scenarios()[scenario]
	switch {
	case measure == nil:
		return fmt.Errorf("unknown scenario %q: use writes, catchup, latency or migrate", scenario)
	case output != "text" && output != "json":
		return fmt.Errorf("unknown output format %q: use text or json", output)
	case flag.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", flag.Arg(0))
	case o.rounds < 1 || o.duration <= 0 || o.rows < 1 || o.clients < 1:
		return errors.New("--rounds, --seconds, --rows and --clients must be positive")
	}
	if o.server, err = filepath.Abs(o.server); err != nil {
		return err
	}
	dir, remove, err := newDataDir(dataDir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, remove()) }()
	if isInMemory(dir) {
		fmt.Fprintf(os.Stderr, "benchpeers: %s is in memory, so durable writes cost nothing: choose a disk with --data-dir\n", dataDir)
	}
	result, err := measure(ctx, dir, o)
	if err != nil {
		return err
	}
	if output == "json" {
		encoder := json.NewEncoder(os.Stdout)
		encoder.SetIndent("", "  ")
		return encoder.Encode(result)
	}
	return result.print(os.Stdout)
}

// isInMemory reports whether a directory is on a tmpfs.
func isInMemory(dir string) bool {
	const tmpfsMagic = 0x01021994 // statfs(2)
	var fs syscall.Statfs_t
	return syscall.Statfs(dir, &fs) == nil && fs.Type == tmpfsMagic
}
