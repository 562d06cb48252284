package describe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/internal/stdlib/wait"
)

// leaderFinder asks the nodes for their leader.
type leaderFinder struct{ *session }

// Leader implements cluster.System. Nodes answer whether they lead, or who does.
func (f leaderFinder) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	if f.requests.leader == nil {
		return cluster.AnyNode, nil
	}
	o := f.requests.leader
	return f.findLeader(ctx, nodes, o.Timeout(), func(ctx context.Context, n cluster.NodeConfig) (string, error) {
		return f.ask(ctx, o, n).Value(ctx)
	})
}

// hedgeDelay is the time after which the next node is asked for the leader, too.
const hedgeDelay = 100 * time.Millisecond

// findLeader asks one node after the other, without waiting long for one that hangs.
func (f leaderFinder) findLeader(
	ctx context.Context, nodes []cluster.NodeConfig, timeout time.Duration, ask func(context.Context, cluster.NodeConfig) (string, error),
) (int, error) {
	askOne := func(ctx context.Context, n cluster.NodeConfig) (int, error) {
		ctx, cancel := wait.ResponseTimeout(ctx, timeout)
		defer cancel()
		text, err := ask(ctx, n)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", n.Label(), err)
		}
		if text == "true" {
			return n.Index, nil
		}
		if leader, ok := f.named(nodes, text); ok {
			return leader, nil
		}
		return 0, fmt.Errorf("%s answers %.100q", n.Label(), text)
	}
	delay := hedgeDelay
	if f.requests.leader == nil { // a canceled request would cost the persistent client a connection
		delay = timeout
	}
	serving := slices.DeleteFunc(slices.Clone(nodes), func(n cluster.NodeConfig) bool { return !f.topology.roles.Of(n.Index).Serves })
	var errs []error
	for leader, err := range joined.Hedged(ctx, serving, delay, askOne) {
		if err == nil {
			return leader, nil
		}
		errs = append(errs, err)
	}
	return cluster.AnyNode, fmt.Errorf("no node answers true, or with the number, name or address of the leader: %w", errors.Join(errs...))
}

// named returns the node that a text means. Many services name their leader by its port for peers, so a host that only one node has
// is enough.
func (f leaderFinder) named(nodes []cluster.NodeConfig, text string) (int, bool) {
	text = strings.TrimSuffix(strings.TrimPrefix(strings.Trim(strings.TrimSpace(text), `"`), "http://"), "/")
	host, _, _ := net.SplitHostPort(text) // without a port it is empty
	var onHost []int
	for i, n := range nodes {
		v := f.variables(n)
		if text != "" && slices.Contains(append(f.topology.aliases(n.Index), fmt.Sprint(v.Node), v.Name, v.Host, v.Address), text) {
			return i, true
		}
		if host != "" && (host == v.Host || host == v.Name || slices.Contains(f.topology.aliases(n.Index), host)) {
			onHost = append(onHost, i)
		}
	}
	if len(onHost) != 1 {
		return 0, false
	}
	return onHost[0], true
}
