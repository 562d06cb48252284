package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
)

// startEtcd starts three etcd nodes with default settings and returns a dialer for the leader.
func startEtcd(ctx context.Context, space *workspace) (dialer, error) {
	type member struct{ name, client, peer string }
	var members []member
	var initial []string
	for i := range clusterSize {
		m := member{fmt.Sprint("node", i), loopback(space.freePort()), loopback(space.freePort())}
		members = append(members, m)
		initial = append(initial, m.name+"=http://"+m.peer)
	}
	var processes []*process
	for _, m := range members {
		dir, err := space.mkdir(m.name)
		if err != nil {
			return nil, err
		}
		p, err := space.start(exec.CommandContext(ctx, "etcd", "--name", m.name, "--data-dir", dir,
			"--listen-client-urls", "http://"+m.client, "--advertise-client-urls", "http://"+m.client,
			"--listen-peer-urls", "http://"+m.peer, "--initial-advertise-peer-urls", "http://"+m.peer,
			"--initial-cluster", strings.Join(initial, ","), "--log-level", "error"))
		if err != nil {
			return nil, err
		}
		processes = append(processes, p)
	}
	var leader string
	for i, m := range members {
		err := processes[i].waitUntilReady(ctx, func() error {
			isLeader, err := isEtcdLeader(ctx, m.client)
			if isLeader {
				leader = m.client
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	if leader == "" {
		return nil, errors.New("the leader of etcd changed while it was looked up")
	}
	return func(ctx context.Context) (writer, error) {
		c, err := dialHTTP(ctx, leader)
		return etcdClient{c}, err
	}, nil
}

// isEtcdLeader reports whether a member is the leader. It returns an error if there is none.
func isEtcdLeader(ctx context.Context, address string) (bool, error) {
	var status struct {
		Header struct {
			MemberID string `json:"member_id"`
		}
		Leader string
	}
	if err := call(ctx, address, http.MethodPost, "/v3/maintenance/status", struct{}{}, &status); err != nil {
		return false, err
	}
	if status.Leader == "" || status.Leader == "0" {
		return false, errors.New("no leader is elected")
	}
	return status.Leader == status.Header.MemberID, nil
}

type etcdClient struct{ *httpClient }

func (c etcdClient) write(_ context.Context, d document) error {
	_, err := c.do(http.MethodPost, "/v3/kv/put",
		map[string][]byte{"key": []byte(d.title), "value": []byte(d.content)}, http.StatusOK)
	return err
}
