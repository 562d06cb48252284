package etcd

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"chaosctl/cluster"
)

// memberTimeout bounds one attempt to change the members. etcd drops requests during an election.
const memberTimeout = 2 * time.Second

var _ cluster.Membership = (*Adapter)(nil)

// Leave implements cluster.Membership.
func (a *Adapter) Leave(ctx context.Context, c cluster.MemberChange) error {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	id, err := a.memberID(ctx, c.Via, c.Member)
	if err != nil || id == "" {
		return err
	}
	return a.call(ctx, c.Via, "/v3/cluster/member/remove", map[string]any{"ID": id})
}

// Join implements cluster.Membership. It waits for all nodes that run, because the new member exits if it asks one that does not know it.
func (a *Adapter) Join(ctx context.Context, c cluster.MemberChange) error {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	id, err := a.memberID(ctx, c.Via, c.Member)
	if err == nil && id == "" {
		err = a.call(ctx, c.Via, "/v3/cluster/member/add", map[string]any{"peerURLs": []string{url(c.Member.Address(), peerPort)}})
	}
	if err != nil {
		return err
	}
	peer := c.Via
	for peer.Index = range peer.Addresses {
		if err := a.catchUp(ctx, peer); err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
			return err
		}
	}
	return nil
}

// catchUp returns once a node has applied all that is committed.
func (a *Adapter) catchUp(ctx context.Context, n cluster.NodeConfig) error {
	return a.call(ctx, n, rangePath, rangeRequest{Key: []byte{separator}})
}

// memberID returns "" if no member has the address of a node.
func (a *Adapter) memberID(ctx context.Context, via, member cluster.NodeConfig) (string, error) {
	if err := a.catchUp(ctx, via); err != nil { // etcd 3.4 has no linearizable list
		return "", err
	}
	var list struct {
		Members []struct {
			ID       string
			PeerURLs []string
		}
	}
	_, err := a.ask(ctx, via, "/v3/cluster/member/list", struct{}{}, &list)
	for _, m := range list.Members {
		if slices.Contains(m.PeerURLs, url(member.Address(), peerPort)) {
			return m.ID, err
		}
	}
	return "", err
}
