package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"

	"chaosctl/internal/network/relay"
)

// ServePorts opens further ports at the address of a node, which belong to no process of it. Stop does not wait for calls of handle.
func (n *Network) ServePorts(ctx context.Context, node int, numbers []int, handle func(conn *net.TCPConn, port int)) (stop func(), err error) {
	var ports []relay.Port
	var serving sync.WaitGroup
	stop = func() {
		for _, port := range ports {
			_ = port.Close() // it has no data
		}
		serving.Wait()
	}
	err = n.Do(ctx, node, func() (err error) {
		for _, number := range numbers {
			port, listenErr := relay.Listen(ctx, netip.AddrPortFrom(netip.AddrFrom4([4]byte(address(node+1))), uint16(number)))
			err = errors.Join(err, listenErr)
			if listenErr == nil {
				ports = append(ports, port)
				serving.Go(func() { port.Serve(func(conn *net.TCPConn) { handle(conn, number) }) })
			}
		}
		return err
	})
	if err != nil {
		stop()
		return nil, fmt.Errorf("open the public ports of node %d: %w", node, err)
	}
	return stop, nil
}
