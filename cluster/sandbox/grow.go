package sandbox

import (
	"errors"
	"fmt"
)

// Grow adds nodes until the network has at least a number of them. Call it before any other use of the network.
func (n *Network) Grow(nodes int) error {
	if nodes > maxNodes {
		return fmt.Errorf("grow a network to %d nodes: the limit is %d", nodes, maxNodes)
	}
	for i := len(n.nodes); i < nodes; i++ {
		bridge, err := n.hub.LinkByName(newBridge().Name)
		if err != nil {
			return fmt.Errorf("find the bridge: %w", err)
		}
		port, err := n.addNode(i, nodes, bridge.Attrs().Index)
		if err == nil {
			err = errors.Join(awaitUp(n.nodes[i].handle, n.nodes[i].link), awaitUp(n.hub, port), addNeighbor(n.hub, bridge.Attrs().Index, i+1))
		}
		for _, earlier := range n.nodes[:i] {
			err = errors.Join(err, addNeighbor(earlier.handle, earlier.link, i+1))
		}
		if err != nil {
			return fmt.Errorf("add node %d: %w", i, err)
		}
	}
	return nil
}
