package checksystem

import (
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/runner/cycle"
	"chaosctl/test/support/fakelab"
)

// broker has one queue, whose first dequeues time out.
type broker struct {
	*fakelab.Store
	timeouts       int
	losesOnTimeout bool
	messages       []string
}

func (*broker) RedeliveryTimeout() time.Duration { return time.Second }

func (*broker) Declare(context.Context, cluster.NodeConfig, string) cluster.WriteResult {
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

func (b *broker) Enqueue(_ context.Context, _ cluster.NodeConfig, _, message string, _ func()) cluster.WriteResult {
	b.messages = append(b.messages, message)
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

func (b *broker) Dequeue(ctx context.Context, _ cluster.NodeConfig, _ string) (d cluster.Delivery) {
	remove := func(context.Context) cluster.WriteResult {
		b.messages = b.messages[1:]
		return cluster.WriteResult{Outcome: cluster.Acknowledged}
	}
	if b.timeouts > 0 {
		if b.timeouts--; b.losesOnTimeout {
			remove(ctx)
		}
		d.Err = os.ErrDeadlineExceeded
		return d
	}
	if d.Outcome = cluster.Acknowledged; len(b.messages) > 0 {
		d.Found, d.Message, d.Ack, d.Abandon = true, b.messages[0], remove, func() {}
	}
	return d
}

func TestDequeueMayTimeOutButNotLoseItsMessage(t *testing.T) {
	for want, b := range map[string]*broker{
		"messages were consumed": {timeouts: 3},
		"i/o timeout":            {timeouts: 4},
		"was not delivered":      {timeouts: 1, losesOnTimeout: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			b.Store = &fakelab.Store{Lab: fakelab.New()}
			kind := b.Kind()
			kind.Open = func(system.Options) cluster.Server { return b }
			r := registryOf(kind, b.Lab)
			task := Task{Settings: cycle.Settings{Nodes: 1, Quorum: 1, SettleTimeout: time.Second}, DataDir: t.TempDir(), Progress: func(string) {}}
			var got Step
			err := task.run(t.Context(), r, func(result any) error {
				if s := result.(Step); s.Name == "queue" {
					got = s
				}
				return nil
			})
			if err != nil || !strings.Contains(got.Details, want) || got.OK != strings.Contains(want, "consumed") {
				t.Errorf("got %+v and %v, want %q", got, err, want)
			}
		})
	}
}
