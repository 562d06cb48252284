package inject

import (
	"cmp"
	"context"
	"errors"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

// Live is Plan for the cluster of chaosctl up. Its faults are active already.
type Live struct {
	client  api.Client
	roles   history.Roles
	started api.Started
}

// StartLive starts faults, which end with this process at the latest.
func StartLive(ctx context.Context, client api.Client, faults string) (*Live, error) {
	cluster, err := client.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	l := &Live{client: client}
	for _, n := range cluster.Nodes {
		l.roles = append(l.roles, history.Role{Name: n.Role, Count: 1})
	}
	l.roles = append(l.roles, history.Role{Name: live.CallerRole, Count: 1})
	l.started, err = client.Start(ctx, faults, true)
	return l, err
}

// Labels names nodes in messages.
func (l *Live) Labels(nodes []int) string { return cmp.Or(l.roles.Labels(nodes), "no node") }

// Duration returns the time after which the faults end by themselves, or 0.
func (l *Live) Duration() time.Duration {
	return time.Duration(l.started.DurationMS) * time.Millisecond
}

// Run holds the faults, and heals them.
func (l *Live) Run(ctx context.Context, o Options) (Result, error) {
	o.Injected(each.Map(l.started.Faults, windowOf))
	var expired <-chan time.Time
	if o.Limit > 0 || o.EndsAfterSteps && l.started.Steps {
		expired = time.After(o.Limit)
	}
	select {
	case <-expired:
		o.Expired()
	case <-o.Stop:
	}
	o.Healing()
	evidence, err := l.client.Heal(ctx, l.started.ID, true)
	r := Result{Windows: each.Map(evidence.Faults, windowOf)}
	if err == nil {
		_, err = l.client.Ready(ctx)
	}
	failure, isResponse := errors.AsType[*api.Error](err)
	if !isResponse {
		return r, err
	}
	r.StopReason = &event.StopReason{Code: event.Unhealthy, Message: failure.Message}
	if failure.Code == api.Unhealed {
		r.StopReason.Code = event.HealUnproven
	}
	return r, nil
}

func windowOf(e api.Effect) history.FaultWindow {
	return history.FaultWindow{
		Fault: e.Fault, Nodes: e.Nodes, Effective: e.Effective, Reason: e.Reason, Facts: e.Facts,
		HealStarted: time.Duration(e.DurationMS * float64(time.Millisecond)),
	}
}
