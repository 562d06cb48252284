// Command tinyserver is an independent implementation of the routes that chaosctl needs. It shares no code
// with server/, so it shows that chaosctl depends on the protocol only. Rows are durable, replicate to all
// nodes, and reach nodes that were down.
//
// The name of the program can select a defect: tinyserver-never-ack answers 503 to every write.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// defect is a deliberate bug. The zero value means none.
type defect string

// ackBeforePeers and truncate affect three of ten rows only, so that chaosctl's first write succeeds.
const (
	ackBeforePeers defect = "ack-before-peers" // acknowledges writes without replicating them
	emptyAfterKill defect = "empty-after-kill" // deletes its data at start
	ackInPartition defect = "ack-in-partition" // acknowledges writes without a quorum
	truncate       defect = "truncate"         // stores half of the content if the port ends in 8
	list20         defect = "list-20"          // lists at most 20 rows, at any offset
	neverAck       defect = "never-ack"        // answers 503 to every write
	refuseChaos    defect = "refuse-chaos"     // rejects rows with source "chaos"
	dieAtStart     defect = "die-at-start"     // exits with an error at start

	fixedTimeout defect = "fixed-timeout" // never gives a pull more time

	// These stop replicating for good after one temporary error.
	quitsOnReset   defect = "quits-on-reset"
	quitsOn503     defect = "quits-on-503"
	quitsOnLookup  defect = "quits-on-lookup"
	quitsOnTimeout defect = "quits-on-timeout"
)

func defects() []defect {
	return []defect{
		ackBeforePeers, emptyAfterKill, ackInPartition, truncate, list20, neverAck, refuseChaos, dieAtStart,
	}
}

// parseDefect returns the defect that the program's name selects.
func parseDefect(program string) (defect, error) {
	_, suffix, found := strings.Cut(filepath.Base(program), "tinyserver-")
	if !found {
		return "", nil
	}
	if all := append(defects(), faultDefects()...); !slices.Contains(all, defect(suffix)) {
		return "", fmt.Errorf("program name selects the unknown defect %q: use one of %v", suffix, all)
	}
	return defect(suffix), nil
}

func main() {
	if err := run(context.Background(), os.Args, os.Getenv("AI_MEMORY_DB"), os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

type config struct {
	host          string
	port          int
	quorum        int // copies that an acknowledged write needs, the local one included
	peers         []string
	quorumTimeout time.Duration
}

func parseConfig(args []string, stderr io.Writer) (config, error) {
	if len(args) < 2 || args[1] != "serve" {
		return config{}, errors.New("unknown command: use serve")
	}
	var c config
	flags := flag.NewFlagSet("serve", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.StringVar(&c.host, "host", "127.0.0.1", "address to listen on")
	flags.IntVar(&c.port, "port", 9077, "port to listen on")
	flags.IntVar(&c.quorum, "quorum-writes", 0, "copies that an acknowledged write needs, the local one included")
	peers := flags.String("quorum-peers", "", "comma-separated base URLs of the peers")
	timeoutMS := flags.Int("quorum-timeout-ms", 2000, "time that a write waits for its quorum")
	if err := flags.Parse(args[2:]); err != nil {
		return config{}, err
	}
	for peer := range strings.SplitSeq(*peers, ",") {
		if peer != "" {
			c.peers = append(c.peers, strings.TrimRight(peer, "/"))
		}
	}
	c.quorum = min(c.quorum, 1+len(c.peers))
	c.quorumTimeout = time.Duration(*timeoutMS) * time.Millisecond
	return c, nil
}

func run(ctx context.Context, args []string, dbPath string, stderr io.Writer) error {
	c, err := parseConfig(args, stderr)
	if err != nil {
		return err
	}
	d, err := parseDefect(args[0])
	if err != nil {
		return err
	}
	if d == dieAtStart {
		return errors.New("simulated disk failure")
	}
	if dbPath == "" {
		return errors.New("AI_MEMORY_DB is not set: set it to the path of the database file")
	}
	rows, err := openStore(dbPath, d == emptyAfterKill)
	if err == nil {
		err = breakLifecycle(d, rows)
	}
	if err != nil {
		return err
	}
	n := &node{config: c, defect: d, rows: rows, client: newClient()}
	for _, peer := range c.peers {
		go n.pullPeriodically(ctx, peer)
	}
	var listen net.ListenConfig
	listener, err := listen.Listen(ctx, "tcp", net.JoinHostPort(c.host, strconv.Itoa(c.port)))
	if err != nil {
		return err
	}
	server := &http.Server{Handler: n.handler(), ReadHeaderTimeout: time.Minute}
	return server.Serve(listener)
}
