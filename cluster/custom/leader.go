package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/sys/joined"
)

// Leader implements cluster.System. Nodes answer whether they lead, or who does.
func (a *adapter) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	if a.service.Leader == nil {
		return cluster.AnyNode, nil
	}
	o := a.service.Leader
	return a.findLeader(ctx, nodes, cmp.Or(o.Timeout, askTimeout), func(ctx context.Context, n cluster.NodeConfig) (string, error) {
		answer, err := a.send(ctx, o, a.service.variables(n), nil)
		if err != nil {
			return "", err
		}
		if o.meaning(answer) != done {
			return "", answer.problem()
		}
		return o.value(answer)
	})
}

// hedgeDelay is the time after which the next node is asked for the leader, too.
const hedgeDelay = 100 * time.Millisecond

// findLeader asks one node after the other, without waiting long for one that hangs.
func (a *adapter) findLeader(
	ctx context.Context, nodes []cluster.NodeConfig, timeout time.Duration, ask func(context.Context, cluster.NodeConfig) (string, error),
) (int, error) {
	askOne := func(ctx context.Context, n cluster.NodeConfig) (int, error) {
		ctx, cancel := withLimit(ctx, timeout)
		defer cancel()
		text, err := ask(ctx, n)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", n.Label(), err)
		}
		if text == "true" {
			return n.Index, nil
		}
		if leader, ok := a.named(nodes, text); ok {
			return leader, nil
		}
		return 0, fmt.Errorf("%s answers %.100q", n.Label(), text)
	}
	delay := hedgeDelay
	if a.service.Leader == nil { // a canceled request would cost the persistent client a connection
		delay = timeout
	}
	serving := slices.DeleteFunc(slices.Clone(nodes), func(n cluster.NodeConfig) bool { return !a.service.roles.Of(n.Index).Serves })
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
func (a *adapter) named(nodes []cluster.NodeConfig, text string) (int, bool) {
	text = strings.TrimSuffix(strings.TrimPrefix(strings.Trim(strings.TrimSpace(text), `"`), "http://"), "/")
	host, _, _ := net.SplitHostPort(text) // without a port it is empty
	var onHost []int
	for i, n := range nodes {
		v := a.service.variables(n)
		if text != "" && slices.Contains(append(a.service.aliases(n.Index), fmt.Sprint(v.Node), v.Name, v.Host, v.Address), text) {
			return i, true
		}
		if host != "" && (host == v.Host || host == v.Name || slices.Contains(a.service.aliases(n.Index), host)) {
			onHost = append(onHost, i)
		}
	}
	if len(onHost) != 1 {
		return 0, false
	}
	return onHost[0], true
}
