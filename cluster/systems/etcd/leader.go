package etcd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/joined"
)

const (
	// leaderTimeout bounds the question to the nodes, which may be cut off.
	leaderTimeout = 500 * time.Millisecond
	// minorityTimeout bounds it once most nodes have answered.
	minorityTimeout = 150 * time.Millisecond
)

// header is a part of every response.
type header struct {
	Member   string `json:"member_id"`
	Term     uint64 `json:"raft_term,string"`
	Revision int64  `json:"revision,string"`
}

type status struct {
	Header header `json:"header"`
	Leader string `json:"leader"`

	node int
}

func (a *Adapter) status(ctx context.Context, n cluster.NodeConfig) (status, error) {
	s := status{node: n.Index}
	_, err := a.ask(ctx, n, "/v3/maintenance/status", struct{}{}, &s)
	return s, err
}

// Leader implements cluster.System. It returns the member that considers itself the leader in the latest term.
func (a *Adapter) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	limit := time.AfterFunc(leaderTimeout, cancel)
	defer limit.Stop()
	leader, latest, answers := status{node: cluster.AnyNode}, uint64(0), 0
	errs := []error{errors.New("no member is the leader")}
	for s, err := range joined.Hedged(ctx, nodes, 0, a.status) {
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if latest = max(latest, s.Header.Term); s.Leader == s.Header.Member && s.Header.Term > leader.Header.Term {
			leader = s
		}
		if answers++; answers > len(nodes)/2 {
			if leader.Header.Term == latest { // a later leader would have needed one of these votes
				break
			}
			limit.Reset(minorityTimeout)
		}
	}
	if leader.node == cluster.AnyNode {
		return leader.node, fmt.Errorf("find the leader: %w", errors.Join(errs...))
	}
	return leader.node, nil
}
