// Command ai-memory-mutant is the memory server with one deliberate bug. chaosctl selftest checks that every mutant
// fails its campaign.
//
// The name of the program selects the bug, as in ai-memory-mutant-truncate, because a test harness starts every server
// with the same flags and environment. Apart from the bug a mutant is the product.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"chaosctl/server"
)

// programName is the name of the binary. A dash and the name of a mutant follow.
const programName = "ai-memory-mutant"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := run(ctx, os.Args, os.Getenv("AI_MEMORY_DB"), os.Stdout, os.Stderr)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, db string, stdout, stderr io.Writer) error {
	m, err := parseName(args[0])
	if err != nil {
		return err
	}
	c, err := parseFlags(args, stderr)
	if err != nil {
		return err
	}
	c.DB = db
	if key := os.Getenv("AI_MEMORY_API_KEY"); key != "" {
		c.Access.APIKeys = []string{key}
	}
	c.Logger = slog.New(slog.NewTextHandler(stdout, nil))
	afterClose, err := m.prepare(c.DB)
	if err != nil {
		return err
	}
	interceptors := m.interceptors(&c)
	return errors.Join(server.ServeWithInterceptors(ctx, c, interceptors, nil), afterClose())
}

// parseName returns the mutant that the program is named after.
func parseName(path string) (mutant, error) {
	var known []string
	name, found := strings.CutPrefix(filepath.Base(path), programName+"-")
	for _, m := range mutants() {
		if found && m.name == name {
			return m, nil
		}
		known = append(known, m.name)
	}
	return mutant{}, fmt.Errorf("%q is not the name of a mutant: link this program to %s-NAME, where NAME is one of %s",
		filepath.Base(path), programName, strings.Join(known, ", "))
}

// parseFlags supports the flags of "ai-memory serve" that a test harness uses.
func parseFlags(args []string, stderr io.Writer) (server.Config, error) {
	if len(args) < 2 || args[1] != "serve" {
		return server.Config{}, errors.New("the only command is serve")
	}
	c := server.Config{ShutdownGrace: server.DefaultShutdownGrace}
	flags := flag.NewFlagSet("serve", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.StringVar(&c.Host, "host", server.DefaultHost, "address to listen on")
	flags.IntVar(&c.Port, "port", server.DefaultPort, "port to listen on")
	flags.IntVar(&c.QuorumWrites, "quorum-writes", 0, "nodes that must hold a write before it is acknowledged")
	peers := flags.String("quorum-peers", "", "base URLs of the other nodes, separated by commas")
	timeout := flags.Int64("quorum-timeout-ms", server.DefaultQuorumTimeout.Milliseconds(), "how long a write waits for its copies")
	if err := flags.Parse(args[2:]); err != nil {
		return server.Config{}, err
	}
	if *peers != "" {
		c.QuorumPeers = peers
	}
	c.QuorumTimeout = time.Duration(*timeout) * time.Millisecond
	return c, nil
}
