package aimemory

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
)

const (
	healthInterval = 25 * time.Millisecond // a check may take the node's write lock
	healthTimeout  = 5 * time.Second
)

// Ready implements cluster.System. It sends one health check at a time.
func (a *Adapter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	a.client.CloseIdleTo(net.JoinHostPort(endpoint(n, n.Index))) // connections to an earlier process of the node
	var health error
	err := cluster.AwaitOutput(ctx, n, healthInterval, func(ctx context.Context) error {
		if health = a.checkHealth(ctx, n); errors.Is(health, syscall.ECONNREFUSED) {
			return health
		}
		return ctx.Err()
	})
	if err != nil || health == nil {
		return err
	}
	// Output is no reason for another check any more, because the node may log each one that fails.
	return cluster.Await(ctx, healthInterval, func(ctx context.Context) error { return a.checkHealth(ctx, n) })
}

func (a *Adapter) checkHealth(ctx context.Context, n cluster.NodeConfig) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	answer, err := a.client.Do(ctx, httpclient.Request{Method: http.MethodGet, URL: baseURL(n, n.Index) + "/api/v1/health", MaxAnswer: maxAnswer})
	switch {
	case answer.Code == 0:
		return fmt.Errorf("check health: %w", err)
	case answer.Code != http.StatusOK: // the status decides
		return fmt.Errorf("check health: status %d %s", answer.Code, httpclient.Message(answer.Body))
	}
	return nil
}
