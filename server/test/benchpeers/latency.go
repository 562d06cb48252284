package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// latencyClients is the number of clients that write while the network between the nodes is slow.
const latencyClients = 8

// slowNetwork is the report of writes to nodes with a long round trip between them.
type slowNetwork struct {
	RoundTripMS float64 `json:"round_trip_ms"`
	Writes      result  `json:"writes"`
}

// measureLatency writes to a cluster whose nodes reach each other through delaying proxies. The server has its
// default settings.
func measureLatency(ctx context.Context, dir string, o options) (_ report, err error) {
	space, err := newWorkspace(dir, memoryServer)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, space.close()) }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c, err := newMemoryCluster(space, o.server, func(nodePort int) (int, error) {
		return startDelayProxy(ctx, loopback(nodePort), o.rtt/2)
	})
	if err != nil {
		return nil, err
	}
	if err := c.start(ctx, c.nodes...); err != nil {
		return nil, err
	}
	writes, err := measureWrites(ctx, c.nodes[0].dial, &documents{namespace: "bench"}, latencyClients, o.duration)
	r := summarize([]samples{writes}, o.duration)
	r.Clients = latencyClients
	return slowNetwork{float64(o.rtt) / float64(time.Millisecond), r}, err
}

func (r slowNetwork) print(w io.Writer) error {
	_, err := fmt.Fprintf(w, "Round trip between nodes %g ms, %d clients: %d of %d writes succeeded, p50 %.0f ms, p99 %.0f ms.\n",
		r.RoundTripMS, r.Writes.Clients, r.Writes.Succeeded, r.Writes.Succeeded+r.Writes.Failed, r.Writes.P50MS, r.Writes.P99MS)
	if r.Writes.err != nil {
		fmt.Fprintf(w, "A failed write: %v\n", r.Writes.err)
	}
	return err
}

// startDelayProxy forwards connections to an address and delays the data by the same time in each direction. It
// returns its port. Connections are accepted without delay.
func startDelayProxy(ctx context.Context, address string, delay time.Duration) (port int, err error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	context.AfterFunc(ctx, func() { _ = l.Close() })
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := dialTCP(ctx, address)
			if err != nil {
				client.Close()
				continue
			}
			context.AfterFunc(ctx, func() { client.Close() })
			go forward(ctx, server, client, delay)
			go forward(ctx, client, server, delay)
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, nil
}

// forward copies data that arrives at from to the connection to, and closes to at the end.
func forward(ctx context.Context, to, from net.Conn, delay time.Duration) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	const maxChunks = 1024 // then the sender must wait, as with a full window
	chunks := make(chan chunk, maxChunks)
	go func() {
		defer close(chunks)
		for {
			buffer := make([]byte, 32<<10)
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{buffer[:n], time.Now().Add(delay)}
		}
	}()
	defer to.Close()
	for c := range chunks {
		err := sleep(ctx, time.Until(c.due))
		if err == nil {
			_, err = to.Write(c.data)
		}
		if err != nil {
			from.Close()
		}
	}
}
