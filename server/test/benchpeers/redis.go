package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"
)

// startRedis starts a primary and two replicas that sync each write to disk, and returns a dialer for the
// primary.
func startRedis(ctx context.Context, space *workspace) (dialer, error) {
	primary := space.freePort()
	dial := func(ctx context.Context) (writer, error) {
		conn, err := dialTCP(ctx, loopback(primary))
		return &redisClient{Conn: conn, reader: bufio.NewReader(conn), copies: 1}, err
	}
	port := primary
	var process *process
	for i := range clusterSize {
		dir, err := space.mkdir("node" + strconv.Itoa(i))
		if err != nil {
			return nil, err
		}
		args := []string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", dir,
			"--appendonly", "yes", "--appendfsync", "always", "--save", ""}
		if i > 0 {
			args = append(args, "--replicaof", "127.0.0.1", strconv.Itoa(primary))
		}
		if process, err = space.start(exec.CommandContext(ctx, "redis-server", args...)); err != nil {
			return nil, err
		}
		port = space.freePort()
	}
	return dial, process.waitUntilReady(ctx, func() error {
		w, err := dial(ctx)
		if err != nil {
			return err
		}
		defer w.Close()
		all := w.(*redisClient)
		all.copies = clusterSize - 1
		return all.write(ctx, document{title: "ready"})
	})
}

type redisClient struct {
	net.Conn
	reader *bufio.Reader
	copies int // replicas that must have synced a write
}

// write sends SET and WAIT together. A replica with appendfsync always syncs before it acknowledges.
func (c *redisClient) write(_ context.Context, d document) error {
	const timeoutMS = 2000
	if _, err := fmt.Fprintf(c, "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\nWAIT %d %d\r\n",
		len(d.title), d.title, len(d.content), d.content, c.copies, timeoutMS); err != nil {
		return err
	}
	set, setErr := c.reader.ReadString('\n')
	wait, waitErr := c.reader.ReadString('\n')
	if err := errors.Join(setErr, waitErr); err != nil {
		return err
	}
	copies, err := strconv.Atoi(strings.TrimSpace(strings.TrimPrefix(wait, ":")))
	if set != "+OK\r\n" || err != nil || copies < c.copies {
		return fmt.Errorf("redis answered %q to SET and %q to WAIT", set, wait)
	}
	return nil
}
